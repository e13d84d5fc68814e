import type { Environment } from "./go.ts";

export interface Timer {
  callback: () => void;
  deadline: number;
  hostTimer: unknown;
}

/** Go rounds a delay up to milliseconds, so two timers for the same moment can be this far apart. */
const ROUNDING_MS = 1;

/** The timers of a Go program. */
export class Timers {
  readonly #host: Environment;
  readonly #running = new Set<Timer>();
  #isReusing = false;
  /** A timer that was cleared during `reuseDuring` but is still running. */
  #spare: Timer | undefined;

  constructor(host: Environment) {
    this.#host = host;
  }

  set(callback: () => void, milliseconds: number): Timer {
    const deadline = this.#host.performance.now() + milliseconds;
    const spare = this.#spare;
    if (spare && Math.abs(spare.deadline - deadline) <= ROUNDING_MS) {
      this.#spare = undefined;
      spare.callback = callback;
      return spare;
    }

    const fire = () => {
      this.#running.delete(timer);
      timer.callback();
    };
    const timer: Timer = { callback, deadline, hostTimer: this.#host.setTimeout(fire, milliseconds) };
    this.#running.add(timer);
    return timer;
  }

  clear(timer: Timer): void {
    if (this.#isReusing && !this.#spare && this.#running.has(timer)) this.#spare = timer;
    else this.#stop(timer);
  }

  clearAll(): void {
    for (const timer of this.#running) this.#stop(timer);
  }

  /**
   * When Go is resumed without a callback to run, it clears its timer and usually sets the same one again, which would
   * cost as much as a get. Within `resume`, the host's timer keeps running instead.
   */
  reuseDuring(resume: () => void): void {
    this.#isReusing = true;
    resume();
    this.#isReusing = false;

    if (this.#spare) this.#stop(this.#spare);
    this.#spare = undefined;
  }

  #stop(timer: Timer): void {
    if (this.#running.delete(timer)) this.#host.clearTimeout(timer.hostTimer as never);
  }
}
