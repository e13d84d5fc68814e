import { millisecond, second } from "../time";
import { Pacer } from "./pacing";
import type { Player } from "./player";

/** The slow-motion speed, in simulated seconds per second. A message takes about one real second. */
const slowSpeed = 1 / 150;

/** How long each still image is shown to users who prefer reduced motion. */
const stillFrameMs = 2500;

/**
 * Plays a run slowly while votes, log entries or client requests are in flight, and fast-forwards otherwise.
 * If the user prefers reduced motion, it jumps from one group of messages to the next instead.
 */
export class SlowMotion {
  readonly #player: Player;
  readonly #reducedMotion: boolean;
  readonly #onFrame: () => number;
  readonly #pacer = new Pacer();
  #busy = true;

  /**
   * `onFrame` is called after each simulation update, and returns how many milliseconds to freeze playback.
   */
  constructor(player: Player, reducedMotion: boolean, onFrame: () => number) {
    this.#player = player;
    this.#reducedMotion = reducedMotion;
    this.#onFrame = onFrame;
  }

  /** Advances playback by `milliseconds` of real time. Does nothing before the first call of update(). */
  tick(milliseconds: number, maxIdleSpeed = Number.POSITIVE_INFINITY): void {
    if (this.#busy) return;
    const messages = this.#player.frame.peek()?.messages ?? [];
    const { time, idle } = this.#pacer.step(messages, milliseconds, slowSpeed, maxIdleSpeed);
    if (time === 0) return;
    void this.update(async () => {
      // Cap each step at one second. Steps keep growing while the cluster is idle, and would otherwise
      // overflow the simulator's clock.
      if (!this.#reducedMotion)
        await this.#player.request({ kind: "advance", time: Math.min(time, second), stopAtActivity: idle });
      else await this.#jumpToNextMessages();
    });
  }

  /** Jumps to a time at which the next votes, entries or client requests are in mid-flight. */
  async #jumpToNextMessages(): Promise<void> {
    await this.#player.request({ kind: "advance", time: 4 * millisecond });
    await this.#player.request({ kind: "advance", time: second, stopAtActivity: true });
    await this.#player.request({ kind: "advance", time: 3 * millisecond });
    this.#pacer.hold(stillFrameMs);
  }

  /** Suspends playback while the callback `work` changes the run, and then calls onFrame. */
  async update(work: () => Promise<unknown>): Promise<void> {
    this.#busy = true;
    await work();
    this.#pacer.hold(this.#onFrame());
    this.#busy = false;
  }
}
