// Optimistic transactions, like etcd's STM: read at one revision, then write unless any of those keys has changed.
import { throwIfAborted } from "../client.ts";
import { checkFields, checkLeaseOptions, copyBytes, invalidArgument } from "../encode.ts";
import { takeTurn, withTurnTimeout } from "../turns.ts";
import type { CallOptions, Data, TransactOptions, Tx, UpdateOptions } from "../types.ts";
import { unlessAborted } from "../waits.ts";
import { Attempt, idOf } from "./attempt.ts";
import type { Handle } from "./retry.ts";

type Options = TransactOptions & CallOptions;

/** Implements `Store.transact`. */
export async function transact<T extends Data, Result>(
  handle: Handle<T>,
  work: (tx: Tx<T>) => Result | Promise<Result>,
  options: Options,
): Promise<Result> {
  checkFields("options", options, ["fence", "signal"]);
  if (typeof work !== "function") throw invalidArgument("transact", "a function", work);
  return (await commitWithRetries(handle, (attempt) => work(attempt.tx()), options)).value;
}

/** Implements `Store.update`. */
export async function update<T extends Data, Value extends Data>(
  handle: Handle<T>,
  name: Data,
  change: (value: T | undefined) => Value | Promise<Value>,
  options: UpdateOptions & CallOptions,
): Promise<{ revision: number; value: Value }> {
  checkFields("options", options, ["lease", "ttl", "fence", "signal"]);
  checkLeaseOptions(options); // a mistake must not wait until the key is missing
  const { lease, ttl } = options;
  const key = copyBytes("key", name);

  const work = async (attempt: Attempt<T>) => {
    const current = await attempt.read(key);
    const value = await change(current && handle.decode(current.value));
    const expiry = current?.lease ? { lease: current.lease } : { lease: current ? undefined : lease, ttl };
    attempt.write({ key, value: copyBytes("value", value), ...expiry });
    return value;
  };
  return commitWithRetries(handle, work, options, [idOf(key)]);
}

/**
 * Runs `work` until one of its attempts commits. A retry takes turns with the others that have read any of the same
 * keys. A commit can then spoil only one retry for each key that it writes, so the total work stays linear.
 */
async function commitWithRetries<T extends Data, Value>(
  handle: Handle<T>,
  work: (attempt: Attempt<T>) => Value | Promise<Value>,
  { fence, signal }: Options,
  contended: string[] = [],
): Promise<{ revision: number; value: Value }> {
  if (fence !== undefined) checkFields("fence", fence, ["key", "createRevision"]);

  for (let retries = 0; ; retries++) {
    const attempt = new Attempt(handle, signal);
    const turn =
      contended.length > 0 ? takeTurn(contended.map((id) => `${id} in ${handle.name}`)) : undefined;
    try {
      if (turn?.begun) await unlessAborted(turn.begun, signal);
      throwIfAborted(signal);
      const running = unlessAborted(work(attempt), signal);
      const value = await (turn ? withTurnTimeout(turn, retries, running) : running);
      const revision = await attempt.commit(fence);
      if (revision !== undefined) return { revision, value };
    } catch (error) {
      if (!attempt.isOutdated) throw error;
    } finally {
      attempt.hasEnded = true;
      turn?.end();
    }
    contended = attempt.readIds();
  }
}
