import type { Frame, Message } from "../../engine/types";

/** How far to advance simulated time, and whether to stop early when the cluster is no longer idle. */
export interface Step {
  time: number;
  calm: boolean;
}

/** The exponential growth rate of the playback speed while the cluster is idle, per second. */
const growth = 5.6;
/** The longest tick in milliseconds. Time in which the tab was in the background does not count. */
const longestTick = 100;

/**
 * Controls the playback speed. It uses the selected speed while significant messages are in flight,
 * accelerates while the cluster is idle, and can hold playback to give the user time to read.
 */
export class Pace {
  /** How long the cluster has been idle, and how much of the hold remains, in real milliseconds. */
  #calm = 0;
  #rest = 0;

  /** Suspends playback for a while, so that the user can read what just happened. */
  rest(milliseconds: number): void {
    this.#rest = Math.max(this.#rest, milliseconds);
  }

  /**
   * Returns the step for a tick, which is given in real milliseconds. Speeds are in simulated seconds per
   * second.
   */
  step(
    messages: readonly Pick<Message, "significant">[],
    tick: number,
    speed: number,
    quickest: number,
  ): Step {
    const passed = Math.min(tick, longestTick);
    if (this.#rest > 0) {
      this.#rest -= passed;
      return { time: 0, calm: false };
    }
    const calm = speed < quickest && !messages.some((m) => m.significant);
    this.#calm = calm ? this.#calm + passed : 0;
    const now = calm ? Math.min(quickest, speed * Math.exp((growth * this.#calm) / 1000)) : speed;
    return { time: Math.round(now * passed * 1e6), calm };
  }
}

/**
 * Whether a partition changed, a member crashed, a leader was elected or a mark passed between two frames.
 */
export function turns(before: Frame, after: Frame): boolean {
  const role = (frame: Frame, id: number) => frame.members.find((m) => m.id === id)?.role;
  return (
    before.blockedLinks.length !== after.blockedLinks.length ||
    after.members.some(({ id, role: now }) => /leader|down/.test(now) && now !== role(before, id)) ||
    (after.tracks?.marks ?? []).some((m) => m.time > before.time && m.time <= after.time)
  );
}

/** The target duration of one engine call at the highest speed, in milliseconds. */
const callTime = 40;

/**
 * The simulated time per tick at the highest speed. It adapts so that a call takes targetCallMs, or three
 * times as long as the shortest recent call if that is more.
 */
export class Stride {
  /** In virtual nanoseconds. */
  length = 50e6;
  /** The duration of the shortest recent call. */
  #least = callTime;

  /** Adapts the length to the duration of the last call, in milliseconds. */
  learn(took: number): void {
    this.#least = Math.min(took, this.#least * 1.05);
    const factor = Math.max(callTime, 3 * this.#least) / Math.max(1, took);
    this.length = Math.round(
      Math.min(60e9, Math.max(50e6, this.length * Math.min(2, Math.max(0.25, factor)))),
    );
  }
}
