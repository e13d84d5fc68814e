// Waiting that an AbortSignal can end.
import { realEnvironment } from "./environment.ts";

/** Longer delays overflow a timer, which then fires at once. */
export const MAX_DELAY_MS = 2 ** 31 - 1;

/** Calls back as soon as one of the signals is aborted, unless the returned function has been called before. */
export function onAbort(
  signals: (AbortSignal | undefined)[],
  callback: (reason: unknown) => void,
): () => void {
  const stop = () => {
    for (const signal of signals) signal?.removeEventListener("abort", check);
  };
  const check = () => {
    const aborted = signals.find((signal) => signal?.aborted);
    if (!aborted) return;
    stop();
    callback(aborted.reason);
  };

  for (const signal of signals) signal?.addEventListener("abort", check);
  check();
  return stop;
}

/** Resolves after a delay on the store's clock, or as soon as one of the signals is aborted. */
export function sleep(milliseconds: number, signals: AbortSignal[]): Promise<void> {
  return new Promise((resolve) => {
    const wake = () => {
      stop();
      resolve();
    };
    const timer = realEnvironment.setTimeout(wake, Math.min(milliseconds, MAX_DELAY_MS));
    const stop = onAbort(signals, () => {
      realEnvironment.clearTimeout(timer as never);
      resolve();
    });
  });
}

/** Waits for `value`, but throws a signal's reason as soon as it is aborted. */
export function unlessAborted<T>(
  value: T | Promise<T>,
  ...signals: (AbortSignal | undefined)[]
): T | Promise<T> {
  if (!signals.some(Boolean)) return value;
  return new Promise((resolve, reject) => {
    const stop = onAbort(signals, reject);
    Promise.resolve(value).then(resolve, reject).finally(stop);
  });
}
