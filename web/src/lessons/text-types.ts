/** A run of text with uniform formatting. This and the following types mirror the Go package web/markdown. */
export interface Span {
  text: string;
  bold?: boolean;
  code?: boolean;
  url?: string;
}

/** A paragraph, which has one item, or a list. */
export interface Block {
  kind: "p" | "ul" | "ol";
  items: Span[][];
}

/** A heading and the blocks below it. */
export interface Section {
  title: string;
  blocks: Block[];
}

/** The text of a lesson. */
export interface LessonText {
  /** The base name of the lesson's files, such as 04-two-leaders. */
  name: string;
  number: number;
  title: string;
  minutes: number;
  /** What the reader can do after the lesson. */
  objective: string;
  intro: Block[];
  /** The instructions for each goal. */
  goals: Section[];
  /** Shown when all goals are reached. */
  explanation: Section;
  /** The notes for the lecturer. */
  notes: { label: string; text: Span[] }[];
}
