import timers from "node:timers";
import { realNow } from "../node/time.ts";
import { unfaked } from "../unfaked.ts";

/** The source of time for an engine. */
export interface Clock {
  /** Milliseconds since any fixed moment. */
  now(): number;
  setTimeout(callback: () => void, milliseconds: number): NodeJS.Timeout;
  clearTimeout(timer: NodeJS.Timeout): void;
  /** Calls `callback` in a later turn of the event loop, before time advances if it is virtual. */
  nextTurn(callback: () => void): void;
}

// Fake timers replace these in the module node:timers too.
// Inferred types would put a default import into the declarations, which needs esModuleInterop.
export const realSetImmediate: typeof setImmediate = unfaked(timers, "setImmediate");
const realSetTimeout: typeof setTimeout = unfaked(timers, "setTimeout");

/** Real time, also while a seed has replaced the globals. */
export const realClock: Clock = {
  now: realNow,
  setTimeout: realSetTimeout,
  clearTimeout: unfaked(timers, "clearTimeout"),
  nextTurn: realSetImmediate,
};

/** Returns the clock of the global timers as they are now, real or fake. */
export function globalClock(): Clock {
  const { setTimeout, clearTimeout, performance } = globalThis;
  const mayBeFake = setTimeout !== realSetTimeout;
  // Some fake timers leave performance.now real. Those of vitest and Jest mark what they replace with their clock.
  const source = mayBeFake && !("clock" in performance) ? Date : performance;
  let elapsed = 0;
  let last = source.now();
  return {
    now() {
      const now = source.now();
      elapsed += Math.max(0, now - last); // a test can set Date back
      last = now;
      return elapsed;
    },
    setTimeout: (callback, milliseconds) => setTimeout(callback, milliseconds),
    clearTimeout: (timer) => clearTimeout(timer),
    nextTurn(callback) {
      if (!mayBeFake) return void realSetImmediate(callback);
      // The real immediate serves a test that awaits a response without advancing the clock. The fake timer keeps one
      // that does advance it from passing the response.
      let called = false;
      const once = () => {
        if (called) return;
        called = true;
        clearTimeout(timer);
        callback();
      };
      const timer = setTimeout(once, 0);
      realSetImmediate(once);
    },
  };
}

/** Returns a function like Math.random whose results depend only on the seed. It is splitmix64. */
export function seededRandom(seed: number): () => number {
  let state = BigInt(seed);
  return () => {
    state = BigInt.asUintN(64, state + 0x9e3779b97f4a7c15n);
    let z = state;
    z = BigInt.asUintN(64, (z ^ (z >> 30n)) * 0xbf58476d1ce4e5b9n);
    z = BigInt.asUintN(64, (z ^ (z >> 27n)) * 0x94d049bb133111ebn);
    return Number((z ^ (z >> 31n)) >> 11n) / 2 ** 53;
  };
}
