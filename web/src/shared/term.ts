/** The number of hues for terms. They repeat, so every entry also shows the number of its term. */
export const termHueCount = 6;

/** Returns the CSS class that gives log entries of the Raft term `term` their colour. */
export function termClass(term: number): string {
  return `t${term % termHueCount}`;
}
