import { millisecond, second } from "../time";
import { Pacer } from "./pacing";
import type { Player } from "./player";

/** The slow-motion speed, in simulated seconds per second. A message takes about one real second. */
const slowSpeed = 1 / 150;

/** How long each still image is shown to users who prefer reduced motion. */
const stillFrameMs = 2500;

/** While the viewer waits for an outcome, the speed doubles at this interval. */
const doublingMs = 2500;

/** After this wait, playback no longer freezes, and idle time passes much faster. */
const impatientMs = 3500;

/** After this wait, playback jumps to the outcome. */
const maxWaitMs = 7000;

/** A jump looks for the outcome in steps of this length, and gives up after maxJumpSteps. */
const jumpStep = 10 * millisecond;
const maxJumpSteps = 500;

/**
 * Plays a run slowly while votes, log entries or client requests are in flight, and fast-forwards otherwise.
 * If the user prefers reduced motion, it jumps from one group of messages to the next instead.
 */
export class SlowMotion {
  readonly #player: Player;
  readonly #reducedMotion: boolean;
  readonly #onFrame: () => number;
  #pacer = new Pacer();
  /** The number of calls of update() in progress, or null before the first. */
  #updates: number | null = null;
  #outcome: (() => boolean) | undefined;
  /** How long the viewer has waited for #outcome, in real time. */
  #waitedMs = 0;

  /**
   * `onFrame` is called after each simulation update, and returns how many milliseconds to freeze playback.
   */
  constructor(player: Player, reducedMotion: boolean, onFrame: () => number) {
    this.#player = player;
    this.#reducedMotion = reducedMotion;
    this.#onFrame = onFrame;
  }

  /**
   * Accelerates playback so that `outcome` becomes true within 7 s of real time, whatever the run needs for
   * it. The 7 s begin after `delayMs`. Without an outcome, playback returns to its normal pace.
   */
  hurryTo(outcome: (() => boolean) | undefined, delayMs = 0): void {
    this.#outcome = outcome;
    this.#waitedMs = -delayMs;
    if (delayMs === 0) this.#pacer = new Pacer(); // ends a freeze
  }

  /** Advances playback by `milliseconds` of real time. Does nothing before the first call of update(). */
  tick(milliseconds: number): void {
    // A hidden tab gets no ticks. That time does not count, since nobody was waiting.
    if (this.#outcome) this.#waitedMs += Math.min(milliseconds, 1000);
    if (this.#updates !== 0) return;
    const waitedMs = Math.max(0, this.#waitedMs);
    if (waitedMs >= maxWaitMs) {
      void this.update(() => this.#jumpToOutcome());
      return;
    }
    const messages = this.#player.frame.peek()?.messages ?? [];
    const speed = slowSpeed * 2 ** (waitedMs / doublingMs);
    const { time, idle } = this.#pacer.step(messages, milliseconds, speed, Number.POSITIVE_INFINITY);
    if (time === 0) return;
    // Steps keep growing while the cluster is idle, and would overflow the simulator's clock without a limit.
    const step = Math.min(idle && waitedMs > impatientMs ? 20 * time : time, second);
    void this.update(() =>
      this.#reducedMotion
        ? this.#jumpToNextMessages()
        : this.#player.request({ kind: "advance", time: step, stopAtActivity: idle }),
    );
  }

  /** Jumps to a time at which the next votes, entries or client requests are in mid-flight. */
  async #jumpToNextMessages(): Promise<void> {
    await this.#player.request({ kind: "advance", time: 4 * millisecond });
    await this.#player.request({ kind: "advance", time: second, stopAtActivity: true });
    await this.#player.request({ kind: "advance", time: 3 * millisecond });
    this.#pacer.hold(stillFrameMs);
  }

  async #jumpToOutcome(): Promise<void> {
    const outcome = this.#outcome;
    this.#waitedMs = 0;
    for (let i = 0; i < maxJumpSteps && outcome === this.#outcome && !outcome?.(); i++) {
      await this.#player.request({ kind: "advance", time: jumpStep });
    }
    if (this.#reducedMotion) this.#pacer.hold(stillFrameMs);
  }

  /** Suspends playback while the callback `work` changes the run, and then calls onFrame. */
  async update(work: () => Promise<unknown>): Promise<void> {
    this.#updates = (this.#updates ?? 0) + 1;
    await work();
    const holdMs = this.#onFrame();
    this.#pacer.hold(this.#waitedMs > impatientMs ? 0 : holdMs);
    this.#updates--;
  }
}
