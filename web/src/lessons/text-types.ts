import type { Block, Span } from "../shared/prose";

/** A Markdown heading, and the paragraphs and lists below it. */
export interface Section {
  title: string;
  blocks: Block[];
}

/** What Learn and the strip show of a lesson. */
export interface Entry {
  /** Names the lesson in URLs, and in the record of progress. */
  name: string;
  /** The position in its track, from 1. */
  number: number;
  title: string;
  minutes: number;
  objective: string;
  /** The rule that the learner finds, and its short name. */
  rule?: string;
  ruleName?: string;
  /** The exercise that follows the lesson. */
  practice?: string;
}

export type TaskEntry = Omit<Entry, "number">;

/** A Raft lesson's prose, parsed from its Markdown file at build time. */
export interface LessonText extends Entry {
  intro: Block[];
  /** What to remember, and where to read more. */
  summary: Section;
  reference: Section;
  /** The names of the known bugs that break what the lesson teaches. */
  bugs: string[];
  /** Teaching notes for a lecturer who presents this lesson. */
  notes: { label: string; text: Span[] }[];
}
