import { charactersOf, shorten } from "./svg-signs";

/** How many characters to keep of a word that tells keys apart, and of a key's end. Both fit most words. */
const maxWordLength = 8;
const endLength = 7;

/** Shortens keys to a width. Each label keeps both ends of its key, unless that would make two labels the same. */
export function keyLabels(keys: string[], size: number, width: number): string[] {
  const labels = keys.map((key) => shorten(key, size, width, endOf(charactersOf(key))));
  if (new Set(labels).size === keys.length) return labels;

  const splitKeys = keys.map(charactersOf);
  return splitKeys.map((key) => shorten(key.join(""), size, width, tellingPositions(key, splitKeys)));
}

const endOf = (key: string[]) => [...key.keys()].slice(-endLength).reverse();

/**
 * Returns the positions that best identify a key, most useful first: where it first differs from each other key, the
 * word that sets it apart from the most similar one, its end, and the other words that differ.
 */
function tellingPositions(key: string[], others: string[][]): number[] {
  const differences = others
    .map((other) => key.findIndex((character, i) => character !== other[i]))
    .filter((position) => position >= 0)
    .sort((a, b) => b - a);
  const [mainWord = [], ...otherWords] = differences.map((position) => wordAround(key, position));
  return [...differences, ...mainWord, ...endOf(key), ...otherWords.flat()];
}

/** Returns `position`, followed by the nearest positions in the same word. */
function wordAround(characters: string[], position: number): number[] {
  const isInWord = (i: number) => /[\p{L}\p{N}]/u.test(characters[i] ?? "");
  const word = [position];
  for (let i = position + 1; isInWord(i); i++) word.push(i);
  for (let i = position - 1; isInWord(i); i--) word.push(i);
  return word.sort((a, b) => Math.abs(a - position) - Math.abs(b - position)).slice(0, maxWordLength);
}
