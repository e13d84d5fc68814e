import { millisecond, second } from "../time";
import { Pace } from "./pacing";
import type { Player } from "./player";

/** In simulated seconds per second. At this speed, a message travels for about one real second. */
const slow = 1 / 150;

/** How long each still frame is shown with reduced motion. */
const moment = 2500;

/**
 * Plays a run slowly enough to follow each significant message, and fast-forwards through idle time. With
 * reduced motion, it jumps from one group of messages to the next instead.
 */
export class Walk {
  readonly #player: Player;
  readonly #still: boolean;
  readonly #hear: () => number;
  readonly #pace = new Pace();
  #busy = true;

  /** onFrame is called for each new frame, and returns how many milliseconds to hold it. */
  constructor(player: Player, still: boolean, hear: () => number) {
    this.#player = player;
    this.#still = still;
    this.#hear = hear;
  }

  /** Advances playback by a tick of real time. Does nothing before the first call of update. */
  tick(milliseconds: number, quickest = Number.POSITIVE_INFINITY): void {
    if (this.#busy) return;
    const messages = this.#player.frame.peek()?.messages ?? [];
    const { time, calm } = this.#pace.step(messages, milliseconds, slow, quickest);
    if (time === 0) return;
    void this.do(async () => {
      // After a long idle period, an uncapped step would overflow the engine's clock.
      if (!this.#still)
        await this.#player.ask({ kind: "advance", time: Math.min(time, second), stopAtActivity: calm });
      else await this.#toNextMoment();
    });
  }

  /** Jumps to a time at which the next significant messages are in mid-flight. */
  async #toNextMoment(): Promise<void> {
    await this.#player.ask({ kind: "advance", time: 4 * millisecond });
    await this.#player.ask({ kind: "advance", time: second, stopAtActivity: true });
    await this.#player.ask({ kind: "advance", time: 3 * millisecond });
    this.#pace.rest(moment);
  }

  /** Suspends ticks while work changes the run, then reports the new frame. */
  async do(work: () => Promise<unknown>): Promise<void> {
    this.#busy = true;
    await work();
    this.#pace.rest(this.#hear());
    this.#busy = false;
  }
}
