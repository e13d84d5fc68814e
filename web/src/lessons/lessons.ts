import type { LessonText } from "./text-types";
import { texts } from "./texts";

/** All lessons, in order. */
export const lessons: readonly LessonText[] = texts
  .map((text) => ({ ...text, number: Number.parseInt(text.name, 10) }))
  .sort((a, b) => a.number - b.number);

/** The text of each lesson's scenario or task file by path, bundled at build time. */
const sources = import.meta.glob<string>("../../../internal/teach/lessons/en/*.{scenario,task}", {
  query: "?raw",
  import: "default",
  eager: true,
});

/** Returns the scenario or task of the lesson `name`, or "" if there is none. */
export function sourceOf(name: string): string {
  const path = `../../../internal/teach/lessons/en/${name}`;
  return sources[`${path}.scenario`] ?? sources[`${path}.task`] ?? "";
}
