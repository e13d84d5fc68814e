/** The number of hues for terms. They repeat, so every entry also shows the number of its term. */
export const termHueCount = 6;

/** The CSS class with the hue of a term. */
export function termClass(term: number): string {
  return `t${term % termHueCount}`;
}
