/** The number of colours for Raft terms. Colours repeat, so each log entry also shows its term number. */
export const termHueCount = 6;

/** Returns the CSS class that gives log entries of the Raft term `term` their colour. */
export function termClass(term: number): string {
  return `t${term % termHueCount}`;
}
