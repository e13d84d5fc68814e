import { deferred } from "./deferred.ts";
import { realEnvironment } from "./environment.ts";

/** The end of the last turn in each queue that is in use. */
const queues = new Map<string, Promise<unknown>>();

export interface Turn {
  /** Resolves when all earlier turns in its queues have ended. It is undefined if there are none. */
  begun: Promise<unknown> | undefined;
  /** Ends the turn, or gives it up before it has begun. It may be called several times. */
  end(): void;
}

/** Joins the queues with the given names. That happens in one step, so no two turns can wait for each other. */
export function takeTurn(names: string[]): Turn {
  const earlier = names.flatMap((name) => queues.get(name) ?? []);
  const begun = earlier.length > 0 ? Promise.all(earlier) : undefined;
  const ended = deferred<void>();

  // The next turn also waits for the earlier ones, because this one may be given up before it has begun.
  const last: Promise<unknown> = Promise.all([begun, ended.promise]).then(() => {
    for (const name of names) if (queues.get(name) === last) queues.delete(name); // nobody has joined since
  });
  for (const name of names) queues.set(name, last);
  return { begun, end: () => ended.resolve() };
}

/** A turn grows with each attempt, or slow work would always be overtaken. */
const turnMilliseconds = (attempt: number) => 1000 * Math.min(2 ** attempt, 16);

/** Waits for the user's work, and ends the turn if that takes long: it may hang, or wait for a later turn. */
export async function withTurnTimeout<T>(turn: Turn, attempt: number, work: T | Promise<T>): Promise<T> {
  const overtime = realEnvironment.setTimeout(turn.end, turnMilliseconds(attempt));
  try {
    return await work;
  } finally {
    realEnvironment.clearTimeout(overtime as never);
  }
}
