import { signal } from "@preact/signals";
import { readSetting, Shelf, writeSetting } from "../shared/storage";

/** The localStorage key of the space-separated names of the completed lessons and exercises. */
const storageKey = "castaway.lessons";

export const readCompleted = () => readSetting(storageKey)?.split(" ") ?? [];

/** The names of the lessons completed in this browser. */
export const completedLessons = signal<readonly string[]>(readCompleted());

/** Returns the learner's places in a lesson. A Raft lesson's name ends in a dot and the seed of the homework, or 0. */
export const lessonShelf = (name: string) => new Shelf(`castaway.lesson.${name}`);

/** Returns the time of the learner's last move in a lesson, or -1 if they haven't begun it. */
export const lastMoveTime = (name: string) =>
  Math.max(...[name, `${name}.0`].map((shelf) => lessonShelf(shelf).versions()[0]?.time ?? -1));

const isEmbedded = () => document.documentElement.hasAttribute("data-figure");

/** Records a lesson as completed, unless it is only embedded in somebody's slide. */
export function markCompleted(name: string): void {
  if (completedLessons.peek().includes(name) || isEmbedded()) return;
  // Another tab may have completed more.
  completedLessons.value = [...new Set([...readCompleted(), ...completedLessons.peek(), name])];
  writeSetting(storageKey, completedLessons.peek().join(" "));
}

/** Keeps the learner's own attack on a lesson for the end of the course: a sentence for each move, and the harm. */
export function saveAttack(name: string, sentences: string[]): void {
  if (!isEmbedded()) writeSetting(`castaway.attack.${name}`, sentences.join("\n"));
}

export const savedAttack = (name: string) => readSetting(`castaway.attack.${name}`)?.split("\n");
