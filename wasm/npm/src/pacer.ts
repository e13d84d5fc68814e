import { type Environment, nextTurn } from "./environment.ts";

/** Work asks for a turn of the event loop after this long, and waits for that turn after twice as long. */
const SLICE_MS = 8;

/**
 * Runs steps of work in order, and lets the event loop turn between them now and then. A reply can come without a turn,
 * so a caller that polls would otherwise starve all timers, I/O, and rendering.
 */
export class Pacer {
  /** The time at which the current step began. */
  now = 0;
  readonly #clock: Environment["performance"];
  /** When the last turn was asked for or came. */
  #sliceStart = 0;
  #awaitsTurn = false;
  /** The steps that wait for the turn. */
  readonly #waiting: (() => void)[] = [];

  constructor(environment: Environment) {
    this.#clock = environment.performance;
  }

  /** Runs a step, at once unless the thread has been busy for too long. A step must not call this method. */
  run(step: () => void): void {
    if (this.#waiting.length === 0 && this.#hasTime()) step();
    else this.#waiting.push(step);
  }

  #hasTime(): boolean {
    this.now = this.#clock.now();
    if (this.now - this.#sliceStart < SLICE_MS) return true;
    if (this.#awaitsTurn) return false;

    // The loop may well have turned meanwhile, but only a message of our own can tell.
    this.#sliceStart = this.now;
    this.#awaitsTurn = true;
    nextTurn(this.#onTurn);
    return true;
  }

  readonly #onTurn = () => {
    this.#sliceStart = this.#clock.now();
    this.#awaitsTurn = false;
    let numDone = 0;
    while (numDone < this.#waiting.length && this.#hasTime()) this.#waiting[numDone++]?.();
    this.#waiting.splice(0, numDone);
  };
}
