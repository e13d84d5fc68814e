import { signal } from "@preact/signals";
import { readSetting, writeSetting } from "../shared/storage";

/** The localStorage key of the space-separated names of the completed lessons and exercises. */
const storageKey = "castaway.lessons";

const readCompleted = () => readSetting(storageKey)?.split(" ") ?? [];

/** The names of the lessons completed in this browser. */
export const completedLessons = signal<readonly string[]>(readCompleted());

/** Records a lesson as completed, unless it is only embedded in somebody's slide. */
export function markCompleted(name: string): void {
  if (completedLessons.peek().includes(name) || document.documentElement.hasAttribute("data-figure")) return;
  // Another tab may have completed more.
  completedLessons.value = [...new Set([...readCompleted(), ...completedLessons.peek(), name])];
  writeSetting(storageKey, completedLessons.peek().join(" "));
}
