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
