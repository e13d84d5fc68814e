import { type ReadonlySignal, type Signal, signal } from "@preact/signals";
import type { Frame } from "../../engine/types";

/** A group of panels that are rendered together. */
interface Subscriber {
  readonly frame: Signal<Frame>;
  /** The parts of the frame that they show. They are rendered again only when one of these changes. */
  readonly parts: readonly (keyof Frame)[];
  /** The minimum time between two updates, in animation frames. */
  readonly interval: number;
  /** The animation frame of their last update. */
  updated: number;
}

/**
 * Decides which panels are rendered when. While time runs, nobody can read what changes sixty times
 * a second, and to render all panels takes longer than an animation frame. Therefore each animation
 * frame updates only one group: the one that has waited longest in relation to its interval.
 */
export class RenderScheduler {
  readonly #subscribers = new Map<string, Subscriber>();
  #now = 0;
  /** What is deferred to the next animation frame, to the one after it, and so on. */
  #deferred: (() => void)[][] = [];

  /** Returns the frame as a signal for panels that show the given parts. Equal arguments give the same signal. */
  subscribe(frame: Frame, interval: number, parts: readonly (keyof Frame)[]): ReadonlySignal<Frame> {
    const key = [interval, ...parts].join();
    const known = this.#subscribers.get(key);
    if (known) return known.frame;
    const subscriber = { frame: signal(frame), parts, interval, updated: this.#now };
    this.#subscribers.set(key, subscriber);
    return subscriber.frame;
  }

  /** Renders something some animation frames later, in which no group is updated. */
  defer(frames: number, render: () => void): void {
    for (let i = this.#deferred.length; i < frames; i++) this.#deferred.push([]);
    this.#deferred[frames - 1]?.push(render);
  }

  /** Renders what is due while time runs. It is called once per animation frame. */
  next(frame: Frame): void {
    this.#now++;
    const deferred = this.#deferred.shift() ?? [];
    for (const render of deferred) render();
    if (deferred.length > 0) return;
    let first: Subscriber | undefined;
    let longest = 1;
    for (const subscriber of this.#subscribers.values()) {
      const waited = (this.#now - subscriber.updated) / subscriber.interval;
      const shown = subscriber.frame.peek();
      if (waited < longest || subscriber.parts.every((part) => frame[part] === shown[part])) continue;
      first = subscriber;
      longest = waited;
    }
    if (first) this.#update(first, frame);
  }

  /** Renders everything at once: when time stands still, all panels show the same moment. */
  all(frame: Frame): void {
    for (const subscriber of this.#subscribers.values()) this.#update(subscriber, frame);
    for (const render of this.#deferred.splice(0).flat()) render();
  }

  #update(subscriber: Subscriber, frame: Frame): void {
    subscriber.frame.value = frame;
    subscriber.updated = this.#now;
  }
}
