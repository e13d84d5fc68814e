import { millisecond, second } from "../time";
import { Pace } from "./pacing";
import type { Player } from "./player";

/** While something matters, a message takes about a second: a real second shows so many simulated ones. */
const slow = 1 / 150;

/** With reduced motion, how long each moment stands, in milliseconds. */
const moment = 2500;

/**
 * Moves a run on slowly enough for people to see each message that matters, and quickly through calm time. Without motion,
 * it goes from one such moment to the next.
 */
export class Walk {
  readonly #player: Player;
  readonly #still: boolean;
  readonly #hear: () => number;
  readonly #pace = new Pace();
  #busy = true;

  /** The function hears of each new frame, and returns for how many milliseconds it is to be looked at. */
  constructor(player: Player, still: boolean, hear: () => number) {
    this.#player = player;
    this.#still = still;
    this.#hear = hear;
  }

  /** Moves on after a tick of real milliseconds. Calm time passes at most at the speed quickest; nothing moves before the first call of do. */
  tick(milliseconds: number, quickest = Number.POSITIVE_INFINITY): void {
    if (this.#busy) return;
    const messages = this.#player.frame.peek()?.messages ?? [];
    const { time, calm } = this.#pace.step(messages, milliseconds, slow, quickest);
    if (time === 0) return;
    void this.do(async () => {
      // After a long calm, the pace would ask for more than the engine can count.
      if (!this.#still) await this.#player.ask({ kind: "advance", time: Math.min(time, second), calm });
      else await this.#toNextMoment();
    });
  }

  /** Without motion, the figure goes to the middle of the next messages that matter. */
  async #toNextMoment(): Promise<void> {
    await this.#player.ask({ kind: "advance", time: 4 * millisecond });
    await this.#player.ask({ kind: "advance", time: second, calm: true });
    await this.#player.ask({ kind: "advance", time: 3 * millisecond });
    this.#pace.rest(moment);
  }

  /** Does something with the run, while its time stands still. */
  async do(work: () => Promise<unknown>): Promise<void> {
    this.#busy = true;
    await work();
    this.#pace.rest(this.#hear());
    this.#busy = false;
  }
}
