import { millisecond } from "../../shared/time";
import { niceSpan } from "./scale";

/** A range of simulated time, in nanoseconds. */
export interface TimeRange {
  from: number;
  until: number;
}

/** The simulated time that the timeline shows at maximum zoom. */
const minRangeLength = 10 * millisecond;

/**
 * Returns `range` if it contains `time`. Otherwise returns a range of the same length, centered on `time`.
 */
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
 * Returns the time span of the next zoom level in the series 1, 2, 5, 10, 20, and so on. The result is
 * shorter than `duration` if `zoomIn` is set, and longer otherwise.
 */
function nextWidth(duration: number, zoomIn: boolean): number {
  const unit = 10 ** Math.floor(Math.log10(duration));
  const round = [0.5, 1, 2, 5, 10].map((n) => n * unit);
  return zoomIn
    ? Math.max(...round.filter((w) => w < duration))
    : Math.min(...round.filter((w) => w > duration));
}
