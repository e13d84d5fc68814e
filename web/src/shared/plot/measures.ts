/** How the plot names a measure of fuzz/experiment. */
export interface Measure {
  name: string;
  title: string;
  unit: "time" | "share" | "count";
  /** What follows a run's value: "2.9 s without a leader". */
  suffix: string;
  /** The label of the runs without an exact value, in two short lines. */
  unfinished: readonly [string, string];
}

export const noLeader: Measure = {
  name: "no-leader",
  title: "Time without a leader",
  unit: "time",
  suffix: "without a leader",
  unfinished: ["still no", "leader"],
};

export const measures: readonly Measure[] = [
  noLeader,
  {
    name: "write-gap",
    title: "Gap between writes",
    unit: "time",
    suffix: "without a write",
    unfinished: ["still no", "write"],
  },
  {
    name: "latency",
    title: "Request latency",
    unit: "time",
    suffix: "for the median request",
    unfinished: ["no", "result"],
  },
  { name: "errors", title: "Errors", unit: "share", suffix: "errors", unfinished: ["no", "result"] },
  { name: "terms", title: "New terms", unit: "count", suffix: "new terms", unfinished: ["no", "result"] },
  {
    name: "failed-compares",
    title: "Failed compares",
    unit: "count",
    suffix: "failed compares per success",
    unfinished: ["no", "success"],
  },
  {
    name: "leader-changes",
    title: "Changes of leader",
    unit: "count",
    suffix: "changes of leader",
    unfinished: ["no", "result"],
  },
  {
    name: "downtime",
    title: "Total downtime",
    unit: "time",
    suffix: "of downtime",
    unfinished: ["still", "down"],
  },
  {
    name: "tail-latency",
    title: "Tail latency",
    unit: "time",
    suffix: "for the slowest 1% of requests",
    unfinished: ["no", "result"],
  },
  {
    name: "lag",
    title: "Follower's lag",
    unit: "count",
    suffix: "entries behind",
    unfinished: ["no", "result"],
  },
];

export const formatCount = (n: number) => n.toLocaleString("en");
