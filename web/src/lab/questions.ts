// The lab's questions. Each is a scenario in examples/questions, which Go's tests check against its answer.

import { questionTexts } from "../engine/questions";
import type { IconName } from "../shared/figure/targets";

type Name = keyof typeof questionTexts;

export interface Topic {
  title: string;
  icon: IconName;
  /** Its questions, in the order of the menu. */
  names: Name[];
}

export const topics: Topic[] = [
  {
    title: "Elections",
    icon: "ask",
    names: ["failover", "split-vote", "refused-vote", "split-brain", "returning", "odd"],
  },
  {
    title: "Writes and reads",
    icon: "write",
    names: ["forward", "mid-write", "stale-data", "no-quorum", "slow-fsync", "snapshot"],
  },
  {
    title: "Revisions, watches, and leases",
    icon: "read",
    names: ["revisions", "compacted", "watch", "lease"],
  },
  {
    title: "Compare-and-swap, retries, and locks",
    icon: "swap",
    names: ["race", "create", "timed-out", "lost-lock"],
  },
];

/** The questions for which the store takes the stage. */
const aboutStore = ["revisions", "compacted", "watch", "lease", "race", "create"];

export interface Question {
  name: string;
  topic: Topic;
  title: string;
  answer: string;
  scenario: string;
  isAboutStore: boolean;
}

const scenarios = import.meta.glob<string>("../../../examples/questions/*.scenario", {
  query: "?raw",
  import: "default",
  eager: true,
});

function questionOf(name: Name, topic: Topic): Question {
  const scenario = scenarios[`../../../examples/questions/${name}.scenario`] ?? "";
  return { name, topic, ...questionTexts[name], scenario, isAboutStore: aboutStore.includes(name) };
}

export const questions = topics.flatMap((topic) => topic.names.map((name) => questionOf(name, topic)));
