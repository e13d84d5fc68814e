import { unfaked } from "./unfaked.ts";

/** The sources of time and randomness of a Go program. */
export interface Environment {
  performance: { now(): number };
  Date: DateConstructor;
  setTimeout(callback: () => void, milliseconds: number): unknown;
  clearTimeout(timer: never): void;
  crypto: { getRandomValues(bytes: Uint8Array<ArrayBuffer>): unknown };
}

const realPerformance = unfaked(globalThis, "performance");

/** Real time, whatever fake timers a test installs. */
export const realEnvironment: Environment = {
  performance: { now: realPerformance.now.bind(realPerformance) },
  Date: unfaked(globalThis, "Date"),
  setTimeout: unfaked(globalThis, "setTimeout").bind(globalThis),
  clearTimeout: unfaked(globalThis, "clearTimeout").bind(globalThis),
  crypto,
};

/** Like queueMicrotask, which fake timers may replace. */
export function later(callback: () => void): void {
  void Promise.resolve().then(callback);
}

/** Calls back after a turn of the event loop. `setTimeout` would wait for milliseconds, or in a hidden tab for seconds. */
export const nextTurn: (callback: () => void) => void = chooseNextTurn();

function chooseNextTurn() {
  // workerd delivers a message without letting timers run.
  if (globalThis.navigator?.userAgent === "Cloudflare-Workers")
    return (callback: () => void) => void realEnvironment.setTimeout(callback, 0);
  // Node's first message would load its whole HTTP client.
  return typeof setImmediate === "function" ? unfaked(globalThis, "setImmediate") : afterMessage;
}

function afterMessage(callback: () => void): void {
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    port1.close(); // an open port keeps Node alive
    callback();
  };
  port2.postMessage(null);
}
