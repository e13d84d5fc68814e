import type { LessonText } from "./text-types";
import { texts } from "./texts";

/** All lessons, in order. */
export const lessons: readonly LessonText[] = texts
  .map((text) => ({ ...text, number: Number.parseInt(text.name, 10) }))
  .sort((a, b) => a.number - b.number);

/** The text of each CAS lesson's task file by path, bundled at build time. */
const sources = import.meta.glob<string>("../../../teach/lessons/en/*.task", {
  query: "?raw",
  import: "default",
  eager: true,
});

/** Returns the task of the lesson `name`, or "" if there is none. */
export function sourceOf(name: string): string {
  return sources[`../../../teach/lessons/en/${name}.task`] ?? "";
}

/** The lessons in which the learner invents Raft. */
export const coreLessons = lessons.slice(0, 8);

/** Earlier names of lessons, which links may still have, with the number of the lesson that now has their subject. */
// biome-ignore format: a line for each would hide the rest of this file
export const formerNames: Record<string, number> = {
  "01-why": 1, "02-first-leader": 3, "03-split-vote": 4, "04-one-vote": 3, "05-replication": 1, "06-commit": 2,
  "07-two-leaders": 3, "08-log-repair": 7, "09-election-restriction": 6, "10-figure-8": 8, "11-no-op": 8,
  "12-clients": 18, "13-pre-vote": 12, "14-snapshot": 10, "15-membership": 11, "16-disk": 5, "17-two-reads": 9,
  "18-find-the-bug": 14, "19-revisions": 15, "20-cas-counter": 16, "21-aba": 17, "22-unknown-outcome": 18,
  "23-leases": 19, "24-leader-recipe": 20, "25-lock": 21, "26-watch": 22,
};

/** Returns the lesson that has a name, or has replaced the one that had it. */
export const findLesson = (name: string) =>
  lessons.find((l) => l.name === name || l.number === formerNames[name]);
