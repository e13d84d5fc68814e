import { signal } from "@preact/signals";
import { readSetting, writeSetting } from "../shared/storage";

/** The localStorage key of the space-separated names of the completed lessons and exercises. */
const storageKey = "castaway.lessons";

export const readCompleted = () => readSetting(storageKey)?.split(" ") ?? [];

/** The names of the lessons completed in this browser. */
export const completedLessons = signal<readonly string[]>(readCompleted());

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
