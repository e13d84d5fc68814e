import type { Choice } from "../engine/lesson";
import type { Block, Span } from "../shared/prose";

/** A Markdown heading, and the paragraphs and lists below it. */
export interface Section {
  title: string;
  blocks: Block[];
  /** The moves that take the figure to what the section is about. Those of a goal follow the earlier goals'. */
  moves?: string[];
}

/** A lesson's prose and metadata, parsed from its Markdown file at build time. */
export interface LessonText {
  /** The base name of the lesson's files, such as 02-lost-write. */
  name: string;
  number: number;
  track: "raft" | "cas";
  title: string;
  /** In the Raft track, the rule that the learner finds, and its name in the strip. */
  rule?: string;
  ruleName?: string;
  minutes: number;
  /** The lesson's learning objective. */
  objective: string;
  intro: Block[];
  /** The instructions for each task (goal) of the lesson, in order. */
  goals: Section[];
  /** What to remember, and where to read more. */
  summary: Section;
  reference: Section;
  /** The lesson ends with some of these generated questions, or with these exercises. */
  questions: QuizQuestion[];
  exercises: string[];
  /** The names of the known bugs that break what the lesson teaches. */
  bugs: string[];
  /** Teaching notes for a lecturer who presents this lesson. */
  notes: { label: string; text: Span[] }[];
}

/** A generated question with its answer. It mirrors Question in the Go package teach/internal/quiz. */
export interface QuizQuestion {
  text: string;
  choices: Choice[];
  /** Whether every correct choice must be selected. */
  multiple: boolean;
  lines?: string[];
  explanation: string[];
}
