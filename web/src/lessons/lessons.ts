import { type LessonText, parse } from "./texts";

const read = (all: Record<string, string>) =>
  new Map(Object.entries(all).map(([path, text]) => [path.replace(/^.*\/|\.[a-z]+$/g, ""), text]));

const texts = read(
  import.meta.glob<string>("../../lessons/en/*.md", { query: "?raw", import: "default", eager: true }),
);
const scenarios = read(
  import.meta.glob<string>(["../../lessons/en/*.scenario", "!**/*.second.scenario"], {
    query: "?raw",
    import: "default",
    eager: true,
  }),
);

/** All lessons in their order. */
export const lessons: readonly LessonText[] = [...texts]
  .map(([name, text]) => parse(name, text))
  .sort((a, b) => a.number - b.number);

/** The scenario of a lesson. */
export function scenarioOf(name: string): string {
  return scenarios.get(name) ?? "";
}
