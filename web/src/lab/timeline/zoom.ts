import { millisecond } from "../../shared/time";
import { niceSpan } from "./scale";

/** A range of simulated time, in nanoseconds. */
export interface Part {
  from: number;
  until: number;
}

/** The length of the viewport at maximum zoom. */
const least = 10 * millisecond;

/** Returns the range unchanged if it contains the time, or else centered on that time. */
export function follow(part: Part, time: number): Part {
  if (part.from <= time && time <= part.until) return part;
  const width = part.until - part.from;
  const from = Math.max(0, Math.round(time - width / 2));
  return { from, until: from + width };
}

/**
 * Zooms a range in or out by one step, keeping the given time fixed on the screen. Null stands for the
 * whole run, up to head.
 */
export function zoom(part: Part | null, closer: boolean, time: number, head: number): Part | null {
  const now = part ?? { from: 0, until: niceSpan(head) };
  const old = now.until - now.from;
  const width = Math.max(least, nextWidth(old, closer));
  if (width >= niceSpan(head)) return null;
  const from = Math.max(0, Math.round(time - ((time - now.from) / old) * width));
  return { from, until: from + width };
}

/** The next shorter or longer of 1, 2, 5, 10, 20, … */
function nextWidth(width: number, closer: boolean): number {
  const unit = 10 ** Math.floor(Math.log10(width));
  const round = [0.5, 1, 2, 5, 10].map((n) => n * unit);
  return closer ? Math.max(...round.filter((w) => w < width)) : Math.min(...round.filter((w) => w > width));
}
