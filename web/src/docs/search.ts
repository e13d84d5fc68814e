import MiniSearch, { type SearchOptions } from "minisearch";
import type { SearchEntry } from "./types";

/** A section that matches. `pattern` finds the matching words, and has one group. */
export interface Result extends SearchEntry {
  excerpt: string;
  pattern: RegExp;
}

export type Search = (query: string) => Result[];

const maxResults = 20;
const excerptLength = 170;

/** A flag keeps its dashes, so that --without does not find each "without". */
const flag = /(?<![\w-])--?[a-z](?:[\w.-]*\w)?/giu;
const word = /[\p{L}\p{N}]+/gu;
const flagOrWord = new RegExp(`${flag.source}|${word.source}`, "giu");

/** Returns the words of a text, its flags, and the ends of its names: WithRequireLeader also gives RequireLeader. */
function tokenize(text: string): string[] {
  const nameEnds = Array.from(text.matchAll(/[a-z](?=([A-Z]\w+))/g), ([, end = ""]) => end);
  return [...(text.match(word) ?? []), ...(text.match(flag) ?? []), ...nameEnds];
}

/** Drops a final s. Terms match as prefixes, so "expires" then finds "expire" and "expired" too. */
const processTerm = (term: string) => term.toLowerCase().replace(/(?<=\w\w[^s])s$/, "");

/** The next attempt is made only if one finds nothing: all words, all with typing errors, and any word. */
const attempts: SearchOptions[] = [
  { combineWith: "AND" },
  { combineWith: "AND", fuzzy: 0.2 },
  { combineWith: "OR" },
];

/** Indexes the sections of the documentation. */
export function createSearch(entries: SearchEntry[]): Search {
  const index = new MiniSearch({
    fields: ["page", "heading", "text"],
    tokenize,
    processTerm,
    searchOptions: {
      prefix: true,
      weights: { prefix: 0.15, fuzzy: 0.45 }, // so that CAS comes before "cases"
      boost: { heading: 3 },
      tokenize: (query) => query.match(flagOrWord) ?? [],
    },
  });
  index.addAll(entries.map((entry, id) => ({ ...entry, id })));
  const texts = entries.map(({ heading, text }) => `${heading} ${text}`.toLowerCase());

  return (query) => {
    const phrase = query.trim().toLowerCase();
    const boostDocument = (id: number) => (texts[id]?.includes(phrase) ? 3 : 1);
    for (const options of attempts) {
      const hits = index.search(query, { ...options, boostDocument }).slice(0, maxResults);
      if (hits.length > 0)
        return hits.map(({ id, terms }) => toResult(entries[id] as SearchEntry, terms, phrase));
    }
    return [];
  };
}

function toResult(entry: SearchEntry, terms: string[], phrase: string): Result {
  // A short term is marked only at the start of a word: "lease" is no match in "release".
  const alternatives = terms
    .toSorted((a, b) => b.length - a.length)
    .map((term) => `${term.length < 8 ? "(?<![a-z])" : ""}${term.replaceAll(".", "\\.")}s?`);
  const pattern = new RegExp(`(${alternatives.join("|")})`, "i");

  const { text } = entry;
  const firstTerm = text.search(pattern);
  const match = Math.max(firstTerm, text.toLowerCase().indexOf(phrase, firstTerm));
  const start = text.lastIndexOf(" ", match - excerptLength / 4) + 1;
  const end = text.indexOf(" ", start + excerptLength);
  const excerpt = (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
  return { ...entry, excerpt, pattern };
}
