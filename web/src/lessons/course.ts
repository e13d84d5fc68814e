// The order of the course. Either track can be taken first.
import { lessonsUrl } from "../shared/site";
import { coreLessons } from "./lessons";
import type { Entry } from "./text-types";
import { tasks } from "./texts";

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
  entries: [
    ...tasks.filter((task) => task.rule).map((task, i) => ({ ...task, number: i + 1 })),
    checkerLesson,
  ],
};

/** Returns where a lesson is in its track, for the page's header. */
export const formatPosition = (track: Track, entry: Entry) =>
  `${track.title} · Lesson ${entry.number} of ${track.entries.length}`;

/** Returns the name of an exercise's page. */
export const exerciseName = (name = "") => `exercise-${name}`;

/** Returns the named lesson, or the lesson that leads to the named exercise or its follow-up. */
export function levelOf(name: string): Entry | undefined {
  const previous = tasks.find((task) => exerciseName(task.practice) === name);
  return previous ? levelOf(previous.name) : casTrack.entries.find((level) => level.name === name);
}

const levelNumberOf = (name: string) => (levelOf(name) ?? checkerLesson).number;

/** The exercises, in the order of the levels that lead to them. A follow-up's name extends that of its exercise. */
export const exercises = tasks
  .filter((task) => !task.rule)
  .sort((a, b) => levelNumberOf(a.name) - levelNumberOf(b.name) || a.name.length - b.name.length);

/** Returns the URL of the page that opens a lecturer's task file. */
export const ownTaskUrl = () => lessonsUrl("exercise");
