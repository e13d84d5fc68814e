import { millisecond, second } from "../../shared/time";

/** The time axis: converts between simulated nanoseconds and pixels. */
export interface Scale {
  /** The x coordinate of the left end of the time axis, in pixels. */
  left: number;
  right: number;
  /** The simulated time at the left end of the time axis, in nanoseconds. */
  from: number;
  until: number;
}

/**
 * The shortest duration that the unzoomed time axis covers, so that a run's first moments do not fill it.
 */
const minSpan = second / 2;

/**
 * The multipliers by which the time axis grows within a power of ten. They are close enough that a run fills
 * at least two thirds of the axis.
 */
const spanFactors = [1, 1.5, 2, 3, 4, 6, 8];

/**
 * Rounds the run's length `head`, in nanoseconds, up to the duration of the time axis. The axis grows in
 * steps, so that the timeline does not rescale on every frame.
 */
export function niceSpan(head: number): number {
  for (let base = minSpan; ; base *= 10) {
    const factor = spanFactors.find((f) => base * f >= head);
    if (factor !== undefined) return base * factor;
  }
}

/** Yields the candidate distances between axis ticks, in milliseconds: 2, 5, 10, 20, 50, … */
function* tickSteps(): Generator<number> {
  for (let power = 1; power < 1e9; power *= 10) {
    yield power * 2;
    yield power * 5;
    yield power * 10;
  }
}

/** Returns the x coordinate of `time`, which is in simulated nanoseconds. */
export function toPixel(scale: Scale, time: number): number {
  return scale.left + ((scale.right - scale.left) * (time - scale.from)) / (scale.until - scale.from);
}

/** Returns the simulated time at the pixel `x`, capped at `head`, the latest time simulated so far. */
export function toTime(scale: Scale, x: number, head: number): number {
  const width = Math.max(1, scale.right - scale.left);
  const fraction = Math.min(1, Math.max(0, (x - scale.left) / width));
  return Math.round(Math.min(head, scale.from + fraction * (scale.until - scale.from)));
}

/** Returns the times of the axis ticks in simulated nanoseconds: round values at least 70 pixels apart. */
export function axisTicks(scale: Scale): number[] {
  const maxTicks = Math.max(1, Math.floor((scale.right - scale.left) / 70));
  const span = scale.until - scale.from;
  const step = [1, ...tickSteps()].map((n) => n * millisecond).find((s) => span / s <= maxTicks) ?? span;
  const found: number[] = [];
  for (let time = Math.ceil(scale.from / step) * step; time <= scale.until; time += step) found.push(time);
  return found;
}
