import type { Choice, Topic } from "../engine/lesson";
import type { LogRow } from "../shared/figure/logs-layout";
import type { Block, Span } from "../shared/prose";

/** A Markdown heading, and the paragraphs and lists below it. */
export interface Section {
  title: string;
  blocks: Block[];
  /** The moves that take the figure to what the section is about. Those of a goal follow the earlier goals'. */
  moves?: string[];
}

/** A position of a switch or a slider. The lesson begins with the one that has no changes. */
export interface Option {
  label: string;
  changes: string[];
  text: string;
  /** The share of runs in which what the plot is about happens. */
  percent: number;
}

/** The section in which the learner runs the lesson again under another rule, or with another value. */
export interface Experiment extends Section {
  rules: Option[];
  slider: string;
  values: Option[];
  plot: string;
}

/** A lesson's prose and metadata, parsed from its Markdown file at build time. */
export interface LessonText {
  /** The base name of the lesson's files, such as 07-two-leaders. */
  name: string;
  number: number;
  track: "raft" | "cas";
  title: string;
  minutes: number;
  /** The lesson's learning objective. */
  objective: string;
  intro: Block[];
  /** The instructions for each task (goal) of the lesson, in order. */
  goals: Section[];
  experiment?: Experiment;
  /** What to remember, and where to read more. */
  summary: Section;
  reference: Section;
  /** The name of the figure that shows the run, such as "logs". */
  figure: string;
  topics: Topic[];
  /** The lesson ends with some of these generated questions, or with these exercises. */
  questions: QuizQuestion[];
  exercises: string[];
  /** Teaching notes for a lecturer who presents this lesson. */
  notes: { label: string; text: Span[] }[];
}

/** A generated question with its answer. It mirrors Question in the Go package internal/teach/quiz. */
export interface QuizQuestion {
  text: string;
  choices: Choice[];
  /** Whether every correct choice must be selected. */
  multiple: boolean;
  logs?: LogRow[];
  lines?: string[];
  explanation: string[];
}
