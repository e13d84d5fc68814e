import { millisecond } from "../../shared/time";
import { niceSpan } from "./scale";

/** A range of simulated time, in nanoseconds. */
export interface TimeRange {
  from: number;
  until: number;
}

/** The simulated time that the timeline shows at maximum zoom. */
const minRangeLength = 10 * millisecond;

/** Returns the range unchanged if it contains the time, or else centered on that time. */
export function scrollToInclude(range: TimeRange, time: number): TimeRange {
  if (range.from <= time && time <= range.until) return range;
  const width = range.until - range.from;
  const from = Math.max(0, Math.round(time - width / 2));
  return { from, until: from + width };
}

/**
 * Zooms `range` in or out by one step, keeping `time` fixed on the screen. A null range or result stands for
 * the whole run, which ends at `head`.
 */
export function zoomRange(
  range: TimeRange | null,
  zoomIn: boolean,
  time: number,
  head: number,
): TimeRange | null {
  const current = range ?? { from: 0, until: niceSpan(head) };
  const old = current.until - current.from;
  const width = Math.max(minRangeLength, nextWidth(old, zoomIn));
  if (width >= niceSpan(head)) return null;
  const from = Math.max(0, Math.round(time - ((time - current.from) / old) * width));
  return { from, until: from + width };
}

/**
 * Returns the nearest duration in the series 1, 2, 5, 10, 20, … below `width` if zoomIn, or else above it.
 */
function nextWidth(width: number, zoomIn: boolean): number {
  const unit = 10 ** Math.floor(Math.log10(width));
  const round = [0.5, 1, 2, 5, 10].map((n) => n * unit);
  return zoomIn ? Math.max(...round.filter((w) => w < width)) : Math.min(...round.filter((w) => w > width));
}
