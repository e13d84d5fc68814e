import { signal } from "@preact/signals";

/** An example scenario that is bundled with the playground. */
interface Example {
  name: string;
  title: string;
  text: string;
}

/** A titled group of example scenarios in the scenario picker. */
interface Topic {
  title: string;
  examples: readonly Example[];
}

/** The scenarios in examples/, bundled at build time. */
const generalExamples = toExamples(
  import.meta.glob<string>("../../../../examples/*.scenario", {
    query: "?raw",
    import: "default",
    eager: true,
  }),
);

/** The scenarios in examples/bugs/, each of which reproduces a known bug. */
const bugExamples = toExamples(
  import.meta.glob<string>("../../../../examples/bugs/*.scenario", {
    query: "?raw",
    import: "default",
    eager: true,
  }),
);

/** The groups of the scenario picker in display order: a title, and space-separated scenario names. */
const topicOrder: readonly [string, string][] = [
  ["Start here", "cas-counter front first-lesson calm compare-and-swap split-minority"],
  [
    "Elections and logs",
    "log-replication figure-7 figure-8 figure-8e before-and-after-commit leadership-transfer member-returns member-returns-paper election-aborts-request four-against-three",
  ],
  ["Paused and stuck members", "paused-leader stalled-minority waiting-for-a-leader standing-still"],
  [
    "The network",
    "flapping-link partial-partition partial-partition-paper ring three-islands rough-network messages-by-hand",
  ],
  [
    "Membership and snapshots",
    "members-replaced learner leader-removed removed-member second-site snapshot-for-a-laggard",
  ],
  [
    "Disks",
    "torn-write failed-fsync lost-fsync-survived lying-disk unreadable-sector wiped-disk slow-and-full-disks proven-loss corrupt-member",
  ],
  ["Reads and clocks", "reads stale-read older-than-the-clock lease-reads lease-reads-and-a-bad-clock"],
  [
    "Keys, leases and watches",
    "bank refused-and-surprising leases-by-hand watching watch-resumes watch-without-leader",
  ],
  ["Recipes", "election-recipe lock-with-fencing lock-without-fencing service-registration"],
  ["How the simulation works", "all-events what-chance-decides planted-bug undecided"],
];

/** All bundled scenarios by topic. Those of known bugs come last. */
export const topics: readonly Topic[] = [
  ...topicOrder.map(([title, names]) => ({
    title,
    examples: names.split(" ").flatMap((name) => generalExamples.find((s) => s.name === name) ?? []),
  })),
  {
    title: "More",
    examples: generalExamples.filter(
      (s) => !topicOrder.some(([, names]) => names.split(" ").includes(s.name)),
    ),
  },
  { title: "Known bugs", examples: bugExamples },
].filter((topic) => topic.examples.length > 0);

/** All bundled scenarios. A known bug's scenario is named "bugs/<bug name>". */
export const examples: readonly Example[] = topics.flatMap((topic) => topic.examples);

/** The example that opens by default. */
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
