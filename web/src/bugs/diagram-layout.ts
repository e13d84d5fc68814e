import type { Arrow, Frame, RoleSpan } from "../engine/types";

/**
 * A piecewise linear time axis: each step of a bug's explanation gets a fixed width, however long it takes.
 */
export class Axis {
  readonly #times: readonly number[];
  readonly #left: number;
  readonly #width: number;

  /**
   * Creates a time axis that starts at x = `left` and is `width` pixels wide. `moments` holds the simulated
   * time of each step of a bug's explanation, in ascending order.
   */
  constructor(moments: readonly number[], left: number, width: number) {
    const [first = 0, last = 0] = [moments[0], moments.at(-1)];
    const margin = Math.max((last - first) / 8, 1e6);
    this.#times = [Math.max(0, first - margin), ...moments, last + margin];
    this.#left = left;
    this.#width = width;
  }

  /** The simulated time at the left end of the axis, in nanoseconds. */
  get from(): number {
    return this.#times[0] ?? 0;
  }

  /** The simulated time at the right end of the axis, in nanoseconds. */
  get until(): number {
    return this.#times.at(-1) ?? 0;
  }

  /**
   * Returns the x coordinate of breakpoint `i` of this piecewise linear axis. Breakpoint 0 is the left end.
   */
  #breakpointX(i: number): number {
    const shares = [0, 0.1, 0.4, 0.85, 1];
    return this.#left + this.#width * (shares[i] ?? 1);
  }

  /** Returns the x coordinate of a time, clamped to the axis. */
  x(time: number): number {
    const t = this.#times;
    const i = t.findIndex((end, k) => k > 0 && time <= end);
    if (i < 0) return this.#breakpointX(t.length - 1);
    const [from = 0, to = 0] = [t[i - 1], t[i]];
    const fraction = to > from ? Math.max(0, (time - from) / (to - from)) : 1;
    return this.#breakpointX(i - 1) + fraction * (this.#breakpointX(i) - this.#breakpointX(i - 1));
  }
}

/** The maximum number of messages drawn in the sequence diagram on a bug's page. */
const maxArrows = 14;

/**
 * Returns the election and replication messages to draw: those on `axis` that are closest in time to
 * `moments`, the steps of the bug's explanation.
 */
export function selectArrows(frame: Frame, moments: readonly number[], axis: Axis): Arrow[] {
  const distance = (a: Arrow) =>
    Math.min(...moments.flatMap((m) => [Math.abs(a.sent - m), Math.abs(a.arrived - m)]));
  return (frame.spaceTime?.arrows ?? [])
    .filter(
      (a) => a.from > 0 && a.to > 0 && a.kind !== "heartbeat" && !(a.kind === "append-reply" && a.positive),
    )
    .filter((a) => a.arrived >= axis.from && a.sent <= axis.until)
    .sort((a, b) => distance(a) - distance(b))
    .slice(0, maxArrows);
}

/** Returns the periods on `axis` in which a member was not a follower, merging consecutive candidacies. */
export function roleBars(roles: readonly RoleSpan[], axis: Axis): RoleSpan[] {
  const bars: RoleSpan[] = [];
  for (const r of roles) {
    if (r.role === "follower" || (r.until !== 0 && r.until < axis.from) || r.from > axis.until) continue;
    const before = bars.findLast((b) => b.member === r.member);
    if (before && before.until === r.from && describeRole(before) === describeRole(r)) before.until = r.until;
    else bars.push({ ...r });
  }
  return bars;
}

/** Returns the label for a period in one role, such as "leads term 2"; "" for a follower. */
function describeRole({ role, term }: Pick<RoleSpan, "role" | "term">): string {
  switch (role) {
    case "leader":
      return `leads term ${term}`;
    case "candidate":
    case "pre-candidate":
      return "asks for votes";
    case "down":
      return "down";
    case "follower":
      return "";
  }
}

/** The label of a bar that shows a member's role. It is drawn inside the bar if it fits, or else above. */
interface BarLabel {
  text: string;
  inside: boolean;
}

/** Returns the role label for a bar `width` pixels wide, shortened to its first word if necessary. */
export function fitLabel(bar: Pick<RoleSpan, "role" | "term">, width: number): BarLabel {
  const all = describeRole(bar);
  const first = all.split(" ")[0] ?? "";
  const text = [all, first].find((t) => t.length * charWidth + 10 <= width);
  return text === undefined ? { text: first, inside: false } : { text, inside: true };
}

/** The approximate width of a character, in pixels. */
const charWidth = 8;
