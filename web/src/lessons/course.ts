// The order of the course. Either track can be taken first.
import { coreLessons } from "./lessons";

/** What the overview and the strip show of a lesson. */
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
}

export interface Track {
  title: string;
  /** The heading of the strip of rules. */
  collection: string;
  entries: readonly Entry[];
}

export const raftTrack: Track = {
  title: "Invent Raft",
  collection: "Your algorithm so far",
  entries: coreLessons,
};

export const checkerLesson: Entry = {
  name: "cas-9-be-the-checker",
  number: 9,
  title: "Be the checker",
  minutes: 8,
  objective: "Decide whether a history is linearizable.",
  rule: "Each request takes effect at one moment within its bar.",
  ruleName: "Linearizability",
};

export const casTrack: Track = {
  title: "Invent compare-and-swap",
  collection: "Your toolbox so far",
  entries: [checkerLesson],
};

/** Returns where a lesson is in its track, for the page's header. */
export const formatPosition = (track: Track, entry: Entry) =>
  `${track.title} · Lesson ${entry.number} of ${track.entries.length}`;
