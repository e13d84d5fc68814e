import MiniSearch, { type SearchResult } from "minisearch";
import type { SearchEntry, SearchKind } from "./types";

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
const plainWord = /[\p{L}\p{N}]+/gu;
const flagOrWord = new RegExp(`${flag.source}|${plainWord.source}`, "giu");

/** Returns the words of a text, its flags, and the ends of its names: WithRequireLeader also gives RequireLeader. */
function tokenize(text: string): string[] {
  const nameEnds = Array.from(text.matchAll(/[a-z](?=([A-Z]\w+))/g), ([, end = ""]) => end);
  return [...(text.match(plainWord) ?? []), ...(text.match(flag) ?? []), ...nameEnds];
}

/** The words of a question that say nothing about its topic. */
const stopWords = new Set(
  `a about all an and any are as at be by can castaway did do does for from happen happens has have how i if in is it me mean means my
   not of on or should some that the there this to use using vs what when where which why will with work works you your`.split(
    /\s+/,
  ),
);

function splitQuery(query: string): string[] {
  const words = query.match(flagOrWord) ?? [];
  const topical = words.filter((word) => !stopWords.has(word.toLowerCase()));
  return topical.length > 0 ? topical : words;
}

/**
 * Returns a query in etcd's terms, in which a cluster's nodes are its members. That applies only if the query has
 * several or does something to one, because "Node" and "a single node" have their own pages.
 */
const inEtcdTerms = (query: string) =>
  /\b(nodes|add|remov|delet|replac|join|promot|restart|crash|kill|isolat|paus)/i.test(query)
    ? query.replace(/(?<![\w-])(?:node|peer|replica)(s?)\b/gi, "member$1")
    : query;

/** Drops an ending. Terms match as prefixes, so "expires" then finds "expire", "expired" and "expiry". */
const stem = (term: string) => term.toLowerCase().replace(/(?<=\w{4})(ing|ed|es|e)$|(?<=\w\w[^s])s$/, "");

/** The start of a question, which the section that answers it doesn't repeat. */
const askingWords = /^\s*(how to|(how )?(do|can|should) (i|you|we)) /;

const asksForDefinition = (query: string) => /^\s*what(['’]s| is| are) /i.test(query);

/** A reader usually wants an explanation, not a table of options or notes for teachers and contributors. */
const kindWeights: Record<SearchKind, number> = {
  introduction: 1.8,
  tutorial: 1.8,
  guide: 1,
  lesson: 0.8,
  question: 1,
  reference: 0.6,
  teaching: 0.6,
  bug: 0.5,
  internals: 0.25,
};

/** The factor for a section that contains the rest of the query, word for word. */
const phraseBoost = 3;

/** The factor for the introduction, which includes the glossary, if the query asks for a definition. */
const definitionBoost = 3;

/** Indexes the sections of the documentation, the lessons, the questions and the known bugs. */
export function createSearch(entries: SearchEntry[]): Search {
  const index = new MiniSearch({
    fields: ["page", "heading", "defines", "text"],
    tokenize,
    processTerm: stem,
  });
  index.addAll(entries.map((entry, id) => ({ ...entry, id })));
  const lowercaseTexts = entries.map(({ heading, text }) => `${heading} ${text}`.toLowerCase());
  const countSections = (term: string, fuzzy = 0) =>
    index.search(term, { prefix: true, fuzzy, tokenize: () => [term] }).length;
  /** Returns how many typing errors a term must have: the fewest with which it is a word of the index. */
  const minTypos = (term: string) =>
    [0, 1, 2].find((n) => n < term.length / 2 && countSections(term, n) > 0) ?? 0;
  /** Returns a term's inverse document frequency, which is highest for the words that name a query's topic. */
  const rarity = (term: string) => Math.log(1 + entries.length / (1 + countSections(term)));

  return (typed) => {
    const query = inEtcdTerms(typed);
    const phrase = query.toLowerCase().replace(askingWords, "").replace(/\?$/, "").trim();
    const weightOf = (id: number) => {
      const { kind } = entries[id] as SearchEntry;
      const mightDefine = kind === "introduction" && asksForDefinition(query);
      const hasPhrase = lowercaseTexts[id]?.includes(phrase);
      return kindWeights[kind] * (mightDefine ? definitionBoost : 1) * (hasPhrase ? phraseBoost : 1);
    };

    const words = splitQuery(query);
    const hits = index.search(query, {
      tokenize: splitQuery,
      prefix: (term) => term.length > 3 || words.length === 1,
      fuzzy: minTypos,
      weights: { prefix: 0.15, fuzzy: 0.45 }, // so that CAS comes before "cases"
      boost: { heading: 3, page: 1.5, defines: 6 },
      boostDocument: weightOf,
    });

    // Any word is enough for a match, but a common word in a heading shouldn't make up for missing the topic. So the
    // score is scaled by how much of the query a section covers, counting rare words for more, and it counts for less than
    // that coverage.
    const rarities = new Map(words.map(stem).map((term) => [term, rarity(term)]));
    const coverage = ({ queryTerms }: SearchResult) =>
      queryTerms.reduce((sum, term) => sum + (rarities.get(term) ?? 0), 0);
    const rank = (hit: SearchResult) => hit.score ** 0.7 * coverage(hit);
    return hits
      .toSorted((a, b) => rank(b) - rank(a))
      .slice(0, maxResults)
      .map(({ id, terms }) => toResult(entries[id] as SearchEntry, terms, phrase));
  };
}

function toResult(entry: SearchEntry, terms: string[], phrase: string): Result {
  // A short term is marked only at the start of a word: "lease" is no match in "release".
  const alternatives = terms
    .toSorted((a, b) => b.length - a.length)
    .map((term) => `${term.length < 8 ? "(?<![a-z])" : ""}${term.replaceAll(".", "\\.")}(?:ing|e?[ds]|e)?`);
  const pattern = new RegExp(`(${alternatives.join("|")})`, "i");

  const { text } = entry;
  const firstTerm = text.search(pattern);
  const match = Math.max(firstTerm, text.toLowerCase().indexOf(phrase, firstTerm));
  const start = text.lastIndexOf(" ", match - excerptLength / 4) + 1;
  const end = text.indexOf(" ", start + excerptLength);
  const excerpt = (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
  return { ...entry, excerpt, pattern };
}
