import type { Frame, Message } from "../../engine/types";

/** How far to advance simulated time, and whether to stop early when the cluster is no longer idle. */
export interface PlaybackStep {
  time: number;
  idle: boolean;
}

/** The exponential growth rate of the playback speed while the cluster is idle, per second. */
const idleGrowthRate = 5.6;
/** The longest tick in milliseconds. Time in which the tab was in the background does not count. */
const maxTickMs = 100;

/**
 * Controls the playback speed. It uses the selected speed while significant messages are in flight,
 * accelerates while the cluster is idle, and can hold playback to give the user time to read.
 */
export class Pacer {
  /** How long the cluster has been idle, and how much of the hold remains, in real milliseconds. */
  #idleMs = 0;
  #holdMs = 0;

  /** Suspends playback for a while, so that the user can read what just happened. */
  hold(milliseconds: number): void {
    this.#holdMs = Math.max(this.#holdMs, milliseconds);
  }

  /**
   * Returns the step for a tick, which is given in real milliseconds. Speeds are in simulated seconds per
   * second.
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
 * Whether a partition changed, a member crashed, a leader was elected or a mark passed between two frames.
 */
export function hasMilestone(before: Frame, after: Frame): boolean {
  const role = (frame: Frame, id: number) => frame.members.find((m) => m.id === id)?.role;
  return (
    before.blockedLinks.length !== after.blockedLinks.length ||
    after.members.some(({ id, role: now }) => /leader|down/.test(now) && now !== role(before, id)) ||
    (after.tracks?.marks ?? []).some((m) => m.time > before.time && m.time <= after.time)
  );
}

/** The target duration of one engine call at the highest speed, in milliseconds. */
const targetCallMs = 40;

/**
 * The simulated time per tick at the highest speed. It adapts so that a call takes targetCallMs, or three
 * times as long as the shortest recent call if that is more.
 */
export class AdaptiveStep {
  /** In virtual nanoseconds. */
  length = 50e6;
  /** The duration of the shortest recent call. */
  #minCallMs = targetCallMs;

  /** Adapts the length to the duration of the last call, in milliseconds. */
  adapt(elapsedMs: number): void {
    this.#minCallMs = Math.min(elapsedMs, this.#minCallMs * 1.05);
    const factor = Math.max(targetCallMs, 3 * this.#minCallMs) / Math.max(1, elapsedMs);
    this.length = Math.round(
      Math.min(60e9, Math.max(50e6, this.length * Math.min(2, Math.max(0.25, factor)))),
    );
  }
}
