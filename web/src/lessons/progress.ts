import { signal } from "@preact/signals";
import { readSetting, writeSetting } from "../shared/storage";

/** The localStorage key of the space-separated names of the completed lessons and exercises. */
const storageKey = "castaway.lessons";

/** The names of the lessons completed in this browser. */
export const completedLessons = signal<readonly string[]>(readSetting(storageKey)?.split(" ") ?? []);

/** Records a lesson as completed. */
export function markCompleted(name: string): void {
  if (completedLessons.peek().includes(name)) return;
  completedLessons.value = [...completedLessons.peek(), name];
  writeSetting(storageKey, completedLessons.peek().join(" "));
}
