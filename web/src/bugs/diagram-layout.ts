import type { Arrow, Frame, RoleSpan } from "../engine/types";

/** A stretch of time on the strip: each step of the story has the same width, however long it takes. */
export class Axis {
  readonly #times: readonly number[];
  readonly #left: number;
  readonly #width: number;

  /** The moments are in order; the strip begins some time before the first and ends some time after the last. */
  constructor(moments: readonly number[], left: number, width: number) {
    const [first = 0, last = 0] = [moments[0], moments.at(-1)];
    const margin = Math.max((last - first) / 8, 1e6);
    this.#times = [Math.max(0, first - margin), ...moments, last + margin];
    this.#left = left;
    this.#width = width;
  }

  get from(): number {
    return this.#times[0] ?? 0;
  }

  get until(): number {
    return this.#times.at(-1) ?? 0;
  }

  /** The places where the strip is divided: before the first step, at each moment, and at the end. */
  #place(i: number): number {
    const shares = [0, 0.1, 0.4, 0.85, 1];
    return this.#left + this.#width * (shares[i] ?? 1);
  }

  /** The place of a time; times outside are at the ends. */
  x(time: number): number {
    const t = this.#times;
    const i = t.findIndex((end, k) => k > 0 && time <= end);
    if (i < 0) return this.#place(t.length - 1);
    const [from = 0, to = 0] = [t[i - 1], t[i]];
    const part = to > from ? Math.max(0, (time - from) / (to - from)) : 1;
    return this.#place(i - 1) + part * (this.#place(i) - this.#place(i - 1));
  }
}

/** The most messages on a strip. */
const mostArrows = 14;

/** The messages that matter for a story: those of votes and entries, and of them the ones nearest to its moments. */
export function arrowsOf(frame: Frame, moments: readonly number[], axis: Axis): Arrow[] {
  const distance = (a: Arrow) =>
    Math.min(...moments.flatMap((m) => [Math.abs(a.sent - m), Math.abs(a.arrived - m)]));
  return (frame.spaceTime?.arrows ?? [])
    .filter(
      (a) => a.from > 0 && a.to > 0 && a.kind !== "heartbeat" && !(a.kind === "append-reply" && a.positive),
    )
    .filter((a) => a.arrived >= axis.from && a.sent <= axis.until)
    .sort((a, b) => distance(a) - distance(b))
    .slice(0, mostArrows);
}

/** The roles on the strip: elections of a member that follow each other are one. */
export function barsOf(roles: readonly RoleSpan[], axis: Axis): RoleSpan[] {
  const bars: RoleSpan[] = [];
  for (const r of roles) {
    if (r.role === "follower" || (r.until !== 0 && r.until < axis.from) || r.from > axis.until) continue;
    const before = bars.findLast((b) => b.member === r.member);
    if (before && before.until === r.from && roleWords(before) === roleWords(r)) before.until = r.until;
    else bars.push({ ...r });
  }
  return bars;
}

/** What a member was doing for a time, in words for a bar on the strip. */
export function roleWords({ role, term }: Pick<RoleSpan, "role" | "term">): string {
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

/** Words for a bar, and whether they stand in it or, because it is too short, above it. */
export interface Label {
  text: string;
  inside: boolean;
}

/** The words that fit a bar of so many pixels: all of them, or the first. */
export function labelOf(bar: Pick<RoleSpan, "role" | "term">, width: number): Label {
  const all = roleWords(bar);
  const first = all.split(" ")[0] ?? "";
  const text = [all, first].find((t) => t.length * letter + 10 <= width);
  return text === undefined ? { text: first, inside: false } : { text, inside: true };
}

/** The width of a letter on the strip, in pixels. */
const letter = 8;
