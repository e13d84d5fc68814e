import type { Frame, Message } from "../../engine/types";

/** What to do with the time of a run: how far to go, and whether to stop where calm ends. */
export interface Step {
  time: number;
  calm: boolean;
}

/** How fast calm time speeds up, per second. */
const growth = 5.6;
/** The longest tick in milliseconds. Time in which the tab was in the background does not count. */
const longestTick = 100;

/**
 * Decides how fast a run is shown: at the chosen speed while something happens, ever faster through calm, and with a
 * rest where somebody has to read.
 */
export class Pace {
  /** How long it has been calm, and how long the run still rests, in milliseconds. */
  #calm = 0;
  #rest = 0;

  /** Holds the run for a time, so that one can read what has just happened. */
  rest(milliseconds: number): void {
    this.#rest = Math.max(this.#rest, milliseconds);
  }

  /**
   * Returns what to do after a tick, which is in real milliseconds. Speeds are in simulated seconds per second. Calm time
   * passes at most at the speed quickest.
   */
  step(messages: readonly Pick<Message, "matters">[], tick: number, speed: number, quickest: number): Step {
    const passed = Math.min(tick, longestTick);
    if (this.#rest > 0) {
      this.#rest -= passed;
      return { time: 0, calm: false };
    }
    const calm = speed < quickest && !messages.some((m) => m.matters);
    this.#calm = calm ? this.#calm + passed : 0;
    const now = calm ? Math.min(quickest, speed * Math.exp((growth * this.#calm) / 1000)) : speed;
    return { time: Math.round(now * passed * 1e6), calm };
  }
}

/** Whether the run takes a turn between two frames: a cut, a crash, a new leader, or a caption. */
export function turns(before: Frame, after: Frame): boolean {
  const role = (frame: Frame, id: number) => frame.members.find((m) => m.id === id)?.role;
  return (
    before.cuts.length !== after.cuts.length ||
    after.members.some(({ id, role: now }) => /leader|down/.test(now) && now !== role(before, id)) ||
    (after.tracks?.marks ?? []).some((m) => m.time > before.time && m.time <= after.time)
  );
}

/** The wanted duration of one call of the engine at the highest speed, in milliseconds. */
const callTime = 40;

/**
 * How far to move per tick at the highest speed. It adapts the length so that a call takes
 * callTime, or three times as long as the shortest call if that is more.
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
