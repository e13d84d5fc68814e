import { type ReadonlySignal, type Signal, signal } from "@preact/signals";
import type { Frame } from "../../engine/types";

/** A group of UI panels that read the same fields of the simulation state and re-render at the same rate. */
interface Subscriber {
  readonly frame: Signal<Frame>;
  /** The fields of the simulation state that this group of UI panels reads. Other changes cause no render. */
  readonly fields: readonly (keyof Frame)[];
  /** The minimum number of animation frames between two renders of this group of UI panels. */
  readonly interval: number;
  /** The sequence number of the animation frame in which this group of UI panels was last rendered. */
  updatedAt: number;
}

/**
 * Spreads the rendering of panels over animation frames. Rendering all of them takes longer than one frame,
 * and nobody can read sixty updates per second. So during playback, each animation frame updates only the
 * group that is most overdue relative to its interval.
 */
export class RenderScheduler {
  readonly #subscribers = new Map<string, Subscriber>();
  #frameCount = 0;
  /** Deferred renders, indexed by the number of animation frames left to wait. */
  #deferred: (() => void)[][] = [];

  /**
   * Returns a throttled signal of the simulation state, with the initial value `frame`. During playback, it
   * updates at most every `interval` animation frames, and only if one of `fields` changed. Callers that
   * pass the same `interval` and `fields` share one signal.
   */
  subscribe(frame: Frame, interval: number, fields: readonly (keyof Frame)[]): ReadonlySignal<Frame> {
    const key = [interval, ...fields].join();
    const known = this.#subscribers.get(key);
    if (known) return known.frame;
    const subscriber = { frame: signal(frame), fields, interval, updatedAt: this.#frameCount };
    this.#subscribers.set(key, subscriber);
    return subscriber.frame;
  }

  /** Calls `render` after `frames` animation frames, in place of that frame's regular panel update. */
  defer(frames: number, render: () => void): void {
    for (let i = this.#deferred.length; i < frames; i++) this.#deferred.push([]);
    this.#deferred[frames - 1]?.push(render);
  }

  /**
   * Does one animation frame's rendering: runs the deferred callbacks that are due or, if there are none,
   * passes the simulation state `frame` to the UI panels whose update is most overdue.
   */
  renderNext(frame: Frame): void {
    this.#frameCount++;
    const deferred = this.#deferred.shift() ?? [];
    for (const render of deferred) render();
    if (deferred.length > 0) return;
    let mostOverdue: Subscriber | undefined;
    let longest = 1;
    for (const subscriber of this.#subscribers.values()) {
      const waited = (this.#frameCount - subscriber.updatedAt) / subscriber.interval;
      const shown = subscriber.frame.peek();
      if (waited < longest || subscriber.fields.every((field) => frame[field] === shown[field])) continue;
      mostOverdue = subscriber;
      longest = waited;
    }
    if (mostOverdue) this.#update(mostOverdue, frame);
  }

  /** Renders everything at once, so that all panels are consistent while playback is paused. */
  renderAll(frame: Frame): void {
    for (const subscriber of this.#subscribers.values()) this.#update(subscriber, frame);
    for (const render of this.#deferred.splice(0).flat()) render();
  }

  /** Publishes `frame` to `subscriber`, which re-renders its panels. */
  #update(subscriber: Subscriber, frame: Frame): void {
    subscriber.frame.value = frame;
    subscriber.updatedAt = this.#frameCount;
  }
}
