import type { LessonText } from "./text-types";
import { texts } from "./texts";

/** All lessons, in order. */
export const lessons: readonly LessonText[] = texts
  .map((text) => ({ ...text, number: Number.parseInt(text.name, 10) }))
  .sort((a, b) => a.number - b.number);

const scenarios = import.meta.glob<string>(["../../lessons/en/*.scenario", "!**/*.second.scenario"], {
  query: "?raw",
  import: "default",
  eager: true,
});

/** The scenario of a lesson. */
export function scenarioOf(name: string): string {
  return scenarios[`../../lessons/en/${name}.scenario`] ?? "";
}
