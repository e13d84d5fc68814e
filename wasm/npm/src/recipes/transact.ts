// Optimistic transactions, like etcd's STM: read at one revision, then write unless any of those keys has changed.
import { randomLeaseId, throwIfAborted } from "../client.ts";
import { checkFields, checkLeaseOptions, copyBytes, invalidArgument, type TtlLeases } from "../encode.ts";
import { CompactedError, InvalidRequestError, LockLostError, OutcomeUnknownError } from "../errors.ts";
import { takeTurn, withTurnTimeout } from "../turns.ts";
import type {
  CallOptions,
  Compare,
  Data,
  Fence,
  KeyValue,
  ListResult,
  Operation,
  PutOptions,
  Transaction,
  TransactOptions,
  Tx,
  TxnResult,
  UpdateOptions,
} from "../types.ts";
import { unlessAborted } from "../waits.ts";
import type { Handle } from "./retry.ts";

/** As kv.MaxTxnOps. */
const MAX_KEYS = 128;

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
  return commitWithRetries(handle, work, options, idOf(key));
}

/** Runs `work` until one of its attempts commits. Attempts that expect a conflict on the same key take turns. */
async function commitWithRetries<T extends Data, Value>(
  handle: Handle<T>,
  work: (attempt: Attempt<T>) => Value | Promise<Value>,
  { fence, signal }: Options,
  contendedKey?: string,
): Promise<{ revision: number; value: Value }> {
  if (fence !== undefined) checkFields("fence", fence, ["key", "createRevision"]);

  for (let retries = 0; ; retries++) {
    const attempt = new Attempt(handle, signal);
    const turn = contendedKey === undefined ? undefined : takeTurn(`${contendedKey} in ${handle.name}`);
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
    [contendedKey] = attempt.reads.keys();
  }
}

/** A put, or a deletion if it has no value. */
interface Write extends PutOptions {
  key: Uint8Array;
  value?: Uint8Array;
}

type Pair = KeyValue<Uint8Array>;

const idOf = (key: Uint8Array): string => key.join();

const firstPair = (result: TxnResult<Uint8Array>): Pair | undefined =>
  (result.responses[0] as ListResult<Uint8Array>).kvs[0];

/** What one run of the caller's function has read, and what it wants to write. The maps are keyed by `idOf`. */
class Attempt<T extends Data> {
  readonly reads = new Map<string, { key: Uint8Array; modRevision: number }>();
  readonly #writes = new Map<string, Write>();
  /** Whether its revision has been discarded while it was reading. */
  isOutdated = false;
  hasEnded = false;
  #pendingGets = 0;
  readonly #handle: Handle<T>;
  readonly #signal: AbortSignal | undefined;
  /** The first read, which chooses the revision for the others. */
  #first: Promise<TxnResult<Uint8Array>> | undefined;

  constructor(handle: Handle<T>, signal: AbortSignal | undefined) {
    this.#handle = handle;
    this.#signal = signal;
  }

  tx(): Tx<T> {
    return {
      get: async (name) => {
        const key = copyBytes("key", name);
        let pair: Write | undefined = this.#writes.get(idOf(key));
        if (!pair) {
          this.#pendingGets++;
          pair = await this.read(key).finally(() => this.#pendingGets--);
        }
        return pair?.value && this.#handle.decode(pair.value);
      },
      put: (key, value, options = {}) => {
        checkFields("options", options, ["lease", "ttl"]);
        checkLeaseOptions(options);
        this.write({ key: copyBytes("key", key), value: copyBytes("value", value), ...options });
      },
      delete: (key) => this.write({ key: copyBytes("key", key) }),
    };
  }

  async read(key: Uint8Array): Promise<Pair | undefined> {
    const store = this.#handle.store.bytes;
    const signal = this.#signal;
    let pair: Pair | undefined;
    if (this.#first) {
      pair = await store.get(key, { revision: (await this.#first).revision, signal }).catch((error) => {
        this.isOutdated ||= error instanceof CompactedError && !this.hasEnded;
        throw error;
      });
    } else {
      this.#first = store.txn({ success: [{ get: key }] }, { signal }); // get has no revision for a missing key
      pair = firstPair(await this.#first);
    }

    this.reads.set(idOf(key), { key, modRevision: pair?.modRevision ?? 0 });
    return pair;
  }

  write(write: Write): void {
    if (this.hasEnded) throw new TypeError("the transaction has ended: await everything that uses tx");
    this.#writes.set(idOf(write.key), write);
  }

  /** Returns the revision of the writes, or undefined after a conflict. */
  async commit(fence: Fence | undefined): Promise<number | undefined> {
    this.hasEnded = true;
    if (this.isOutdated) return undefined;
    if (this.#pendingGets > 0) throw new TypeError("a tx.get wasn't awaited, so nothing was written");
    if (this.#writes.size === 0 && !fence) return 0; // its reads come from a single revision

    const compare: Compare[] = [...(fence ? [fence] : []), ...this.reads.values()];
    if (Math.max(compare.length, this.#writes.size) > MAX_KEYS)
      throw new InvalidRequestError(
        `a transaction can read ${MAX_KEYS} keys and write ${MAX_KEYS}: split it up`,
      );

    const success: Operation[] = [];
    const leases = new Map<number, string>(); // keys with the same ttl share one, so they expire together
    for (const { key, value, lease, ttl } of this.#writes.values()) {
      if (ttl && !leases.has(ttl)) leases.set(ttl, randomLeaseId());
      success.push(value ? { put: key, value, lease: ttl ? leases.get(ttl) : lease } : { delete: key });
    }

    const failure = fence ? [{ get: fence.key }] : [];
    const result = await this.#send({ compare, success, failure }, leases);
    if (result.succeeded) return result.revision;

    if (fence && firstPair(result)?.createRevision !== fence.createRevision)
      throw new LockLostError("the lock is no longer held, so nothing was written");
    return undefined;
  }

  /**
   * Sends the commit. If its outcome is unknown, a second copy may settle that: once either has changed a key that was
   * read and found, the other's comparison fails forever. A missing key proves nothing, since it can go missing again.
   * Neither does a failed copy, because somebody else may have made the very same change.
   */
  async #send(commit: Transaction, leases: TtlLeases): Promise<TxnResult<Uint8Array>> {
    const send = () => this.#handle.commit(commit, leases, this.#signal);
    try {
      return await send();
    } catch (error) {
      const excludesCopy = [...this.#writes.keys()].some((id) => this.reads.get(id)?.modRevision);
      if (!(error instanceof OutcomeUnknownError && excludesCopy)) throw error;
      const copy = await send().catch(() => undefined);
      if (!copy?.succeeded) throw error;
      return copy;
    }
  }
}
