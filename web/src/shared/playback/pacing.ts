import type { Frame, Message } from "../../engine/types";

/**
 * One step of playback: advance by `time` simulated nanoseconds. If `idle` is set, the step fast-forwards,
 * and must stop as soon as the cluster becomes active.
 */
export interface PlaybackStep {
  time: number;
  idle: boolean;
}

/** The exponential growth rate of the playback speed while the cluster is idle, per second. */
const idleGrowthRate = 5.6;

/**
 * Caps the real time that one animation frame accounts for, so that playback does not jump after the tab was
 * in the background.
 */
export const maxTickMs = 100;

/**
 * Controls the playback speed. It uses the selected speed while votes, entries or client requests are in
 * flight, accelerates while the cluster is idle, and can freeze playback to give the user time to read.
 */
export class Pacer {
  /** How long the simulated cluster has been idle, in real milliseconds. */
  #idleMs = 0;
  /** How much longer playback stays frozen, in real time. */
  #holdMs = 0;

  /** Suspends playback for a while, so that the user can read what just happened. */
  hold(milliseconds: number): void {
    this.#holdMs = Math.max(this.#holdMs, milliseconds);
  }

  /**
   * Returns how much simulated time to play for `tick` milliseconds of real time. The in-flight `messages`
   * determine whether the cluster is idle. Speeds are in simulated seconds per real second.
   */
  step(
    messages: readonly Pick<Message, "significant">[],
    tick: number,
    speed: number,
    maxIdleSpeed: number,
  ): PlaybackStep {
    const elapsedMs = Math.min(tick, maxTickMs);
    if (this.#holdMs > 0) {
      this.#holdMs -= elapsedMs;
      return { time: 0, idle: false };
    }
    const idle = speed < maxIdleSpeed && !messages.some((m) => m.significant);
    this.#idleMs = idle ? this.#idleMs + elapsedMs : 0;
    const now = idle
      ? Math.min(maxIdleSpeed, speed * Math.exp((idleGrowthRate * this.#idleMs) / 1000))
      : speed;
    return { time: Math.round(now * elapsedMs * 1e6), idle };
  }
}

/**
 * Whether playback should pause briefly for an event between the states `before` and `after`: a partition
 * change, a crash, a new leader, or a bookmark that the scenario defines.
 */
export function hasMilestone(before: Frame, after: Frame): boolean {
  const role = (frame: Frame, id: number) => frame.members.find((m) => m.id === id)?.role;
  return (
    before.blockedLinks.length !== after.blockedLinks.length ||
    after.members.some(({ id, role: now }) => /leader|down/.test(now) && now !== role(before, id)) ||
    (after.tracks?.marks ?? []).some((m) => m.time > before.time && m.time <= after.time)
  );
}

/** How long each call to the simulator should take at maximum playback speed, in real milliseconds. */
const targetCallMs = 40;

/**
 * Chooses how much time to simulate per engine call at maximum playback speed. It aims for calls that take
 * targetCallMs, or three times the fixed cost of a call if that is longer.
 */
export class AdaptiveStep {
  /** The simulated time to advance per engine call, in nanoseconds. */
  length = 50e6;
  /** The duration of the fastest recent engine call, which estimates the fixed cost of a call. */
  #minCallMs = targetCallMs;

  /** Adjusts how much time to simulate per simulator call, given that the last call took `elapsedMs`. */
  adapt(elapsedMs: number): void {
    this.#minCallMs = Math.min(elapsedMs, this.#minCallMs * 1.05);
    const factor = Math.max(targetCallMs, 3 * this.#minCallMs) / Math.max(1, elapsedMs);
    this.length = Math.round(
      Math.min(60e9, Math.max(50e6, this.length * Math.min(2, Math.max(0.25, factor)))),
    );
  }
}
