import type { Outline } from "../../engine/many-runs";

/** A scenario, with the measure and the number of seeds that answer it. */
export interface Question {
  title: string;
  text: string;
  measure: string;
  seeds: number;
}

export const seedCounts = [10, 20, 50, 100, 1000];

const files = import.meta.glob<string>(
  "../../../../examples/{timeouts,regions,pre-vote,contention,slow-disk}.scenario",
  { query: "?raw", import: "default", eager: true },
);

const textOf = (name: string) => files[`../../../../examples/${name}.scenario`] ?? "";

export const firstQuestion: Question = {
  title: "Election timeouts",
  text: textOf("timeouts"),
  measure: "no-leader",
  seeds: 50,
};

/** A costly question has fewer seeds, so that each is answered within seconds. */
export const readyQuestions: readonly Question[] = [
  firstQuestion,
  { title: "3 or 5 members", text: textOf("regions"), measure: "latency", seeds: 20 },
  { title: "PreVote", text: textOf("pre-vote"), measure: "write-gap", seeds: 20 },
  { title: "CAS retries", text: textOf("contention"), measure: "failed-compares", seeds: 10 },
  { title: "A slow disk", text: textOf("slow-disk"), measure: "latency", seeds: 20 },
];

/** Returns the question about the lab's scenario, which the engine has prepared for many seeds. */
export function ownQuestion(text: string, hasMoves: boolean): Question {
  const own = { title: hasMoves ? "Your run" : "This scenario", text, measure: "outage", seeds: 20 };
  return readyQuestions.find((question) => question.text === text) ?? own;
}

/** The longest first sentence that is still a heading. */
const maxHeadingLength = 60;

/** Divides the opening comment of a scenario into a heading and a caption. */
export function describeScenario(outline: Outline | undefined): { heading: string; caption: string } {
  const [first = "", second = ""] = (outline?.description ?? "").split(/(?<=[.?!]) (.*)/);
  if (first === "" || first.length > maxHeadingLength)
    return { heading: "This scenario, with many seeds", caption: first };
  return { heading: first, caption: second };
}
