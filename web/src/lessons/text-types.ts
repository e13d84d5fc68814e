/** A run of text with uniform formatting. This and the following types mirror the Go package web/markdown. */
export interface Span {
  text: string;
  bold?: boolean;
  code?: boolean;
  url?: string;
}

/**
 * A Markdown paragraph or list. items holds the text of each list item, or the paragraph as a single item.
 */
export interface Block {
  kind: "p" | "ul" | "ol";
  items: Span[][];
}

/** A Markdown heading, and the paragraphs and lists below it. */
export interface Section {
  title: string;
  blocks: Block[];
}

/** A lesson's prose and metadata, parsed from its Markdown file at build time. */
export interface LessonText {
  /** The base name of the lesson's files, such as 04-two-leaders. */
  name: string;
  number: number;
  title: string;
  minutes: number;
  /** The lesson's learning objective. */
  objective: string;
  intro: Block[];
  /** The instructions for each task (goal) of the lesson, in order. */
  goals: Section[];
  /** The lesson's closing explanation, shown once the user has completed all tasks. */
  explanation: Section;
  /** Teaching notes for a lecturer who presents this lesson. */
  notes: { label: string; text: Span[] }[];
}
