import { signal } from "@preact/signals";

/** An example scenario that is bundled with the playground. */
interface Example {
  name: string;
  title: string;
  text: string;
}

/** The scenarios in examples/, followed by those of the known bugs, which are named "bugs/<bug name>". */
export const examples: readonly Example[] = [
  import.meta.glob<string>("../../../../examples/*.scenario", {
    query: "?raw",
    import: "default",
    eager: true,
  }),
  import.meta.glob<string>("../../../../examples/bugs/*.scenario", {
    query: "?raw",
    import: "default",
    eager: true,
  }),
].flatMap(toExamples);

/** The examples in the menu, from the simplest on. The search finds the others. */
export const featuredExamples =
  `first-visit calm cas-counter compare-and-swap stale-read split-minority log-replication
  figure-8 paused-leader members-replaced snapshot-for-a-laggard torn-write watching lock-with-fencing
  planted-bug`
    .split(/\s+/)
    .flatMap((name) => examples.find((s) => s.name === name) ?? []);

/** Returns the examples that contain all words of `query`. Those with the words in their name come first. */
export function searchExamples(query: string): Example[] {
  const words = query.toLowerCase().split(/\s+/);
  const matches = (text: string) => words.every((word) => text.toLowerCase().includes(word));
  const byName = examples.filter((s) => matches(s.name));
  return [...new Set([...byName, ...examples.filter((s) => matches(`${s.name} ${s.text}`))])];
}

/** Returns the first sentence of the comment with which a scenario describes itself. */
export function exampleSummary(text: string): string {
  const comment = /(^#.*\n)+/m.exec(text)?.[0] ?? "";
  return comment
    .replace(/\s*^#\s*/gm, " ")
    .trim()
    .replace(/\.\s.*/s, ".");
}

/** The example that a link means if it names a moment or a panel, but no run. */
export const defaultExample = examples.find((s) => s.name === "cas-counter") ?? examples[0];

/** The name of the open bundled scenario; "" if the text is from somewhere else. */
export const currentExample = signal(defaultExample?.name ?? "");

/** Fetches the scenario that `castaway play FILE` serves. The URL then ends in #file. */
export async function fetchServedScenario(): Promise<string | null> {
  const response = await fetch(new URL("run.scenario", document.baseURI));
  return response.ok ? response.text() : null;
}

/** Converts a map from file path to scenario text into examples, sorted by name. */
function toExamples(files: Record<string, string>): Example[] {
  return Object.entries(files)
    .map(([path, text]) => {
      const name = path.replace(/^.*\/examples\//, "").replace(/\.scenario$/, "");
      return { name, title: exampleTitle(name), text };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The title of a scenario: "CAS counter" for "cas-counter". */
export function exampleTitle(name: string): string {
  const words = name
    .replace(/^.*\//, "")
    .replaceAll("-", " ")
    .replace(/\bcas\b/g, "CAS");
  return words.charAt(0).toUpperCase() + words.slice(1);
}
