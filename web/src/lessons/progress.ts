import { signal } from "@preact/signals";
import { readSetting, writeSetting } from "../shared/storage";
import { lessons } from "./lessons";

/** The localStorage key of the space-separated names of the completed lessons. */
const storageKey = "castaway.lessons";

/** Returns the present name of a CAS lesson. Those have only changed their numbers, so they stay completed. */
function renumbered(name: string): string {
  return lessons.find((l) => l.track === "cas" && l.name.slice(2) === name.slice(2))?.name ?? name;
}

/** The names of the lessons completed in this browser. */
export const completedLessons = signal<readonly string[]>(
  readSetting(storageKey)?.split(" ").map(renumbered) ?? [],
);

/** Records a lesson as completed. */
export function markCompleted(name: string): void {
  if (completedLessons.peek().includes(name)) return;
  completedLessons.value = [...completedLessons.peek(), name];
  writeSetting(storageKey, completedLessons.peek().join(" "));
}
