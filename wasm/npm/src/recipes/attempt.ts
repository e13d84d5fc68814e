import { randomLeaseId } from "../client.ts";
import { checkFields, checkLeaseOptions, copyBytes, copyRange, type TtlLeases, toSpan } from "../encode.ts";
import { CompactedError, InvalidRequestError, LockLostError, OutcomeUnknownError } from "../errors.ts";
import type {
  Compare,
  Data,
  Fence,
  Keys,
  KeyValue,
  ListResult,
  Operation,
  PutOptions,
  Transaction,
  Tx,
  TxnResult,
} from "../types.ts";
import type { Handle } from "./retry.ts";

/** As kv.MaxTxnOps. */
const MAX_KEYS = 128;

/** A put, or a deletion if it has no value. */
interface Write extends PutOptions {
  key: Uint8Array;
  value?: Uint8Array;
}

type Pair = KeyValue<Uint8Array>;
type KeyRange = Exclude<Keys, Data>;

/** Returns a string with a character for each byte, so that IDs compare like their keys. */
export const idOf = (key: Uint8Array): string => key.reduce((id, byte) => id + String.fromCharCode(byte), "");

const firstList = (result: TxnResult<Uint8Array>) => result.responses[0] as ListResult<Uint8Array>;

/** What one run of the caller's function has read, and what it wants to write. The maps are keyed by `idOf`. */
export class Attempt<T extends Data> {
  readonly #reads = new Map<string, { key: Uint8Array; modRevision: number }>();
  /** These fail once a key has been added to a range. They can't see a deletion, so `#reads` has the listed keys. */
  readonly #ranges = new Map<string, Compare>();
  readonly #writes = new Map<string, Write>();
  /** Whether its revision has been discarded while it was reading. */
  isOutdated = false;
  hasEnded = false;
  #pendingReads = 0;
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
        const pair = this.#writes.get(idOf(key)) ?? (await this.read(key));
        return pair?.value && this.#handle.decode(pair.value);
      },
      list: async (keys = { prefix: "" }, ...options) => {
        if (options.length > 0) throw new TypeError("tx.list: expected only a range, found options");
        const { decode } = this.#handle;
        const pairs = await this.#list(copyRange("tx.list", keys));
        const kvs = pairs.map(({ key, value }) => ({ key: decode(key), value: decode(value) }));
        return { kvs, count: kvs.length };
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
    const [pair] = (await this.#fetch(key)).kvs;
    this.#reads.set(idOf(key), { key, modRevision: pair?.modRevision ?? 0 });
    return pair;
  }

  /** Returns the IDs of all that it has read. */
  readIds(): string[] {
    return [...this.#reads.keys(), ...this.#ranges.keys()];
  }

  /** Reads a range, as the writes so far have changed it. */
  async #list(keys: KeyRange): Promise<{ key: Uint8Array; value: Uint8Array }[]> {
    const [start, end] = toSpan(keys).map(idOf) as [string, string];
    const writes = [...this.#writes].filter(([id]) => id >= start && (id < end || end === "\0"));

    const { kvs, revision } = await this.#fetch(keys);
    this.#ranges.set(JSON.stringify([start, end]), { key: keys, is: "<", modRevision: revision + 1 });
    const stored = kvs.map((pair): [string, Pair] => [idOf(pair.key), pair]);
    for (const [id, { key, modRevision }] of stored) this.#reads.set(id, { key, modRevision });

    return [...new Map<string, Write>([...stored, ...writes])]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([, { key, value }]) => (value ? { key, value } : []));
  }

  /** Reads keys at the attempt's revision, and returns that too. */
  async #fetch(keys: Uint8Array | KeyRange): Promise<{ kvs: Pair[]; revision: number }> {
    const store = this.#handle.store.bytes;
    const signal = this.#signal;
    this.#pendingReads++;
    try {
      if (!this.#first) {
        this.#first = store.txn({ success: [{ get: keys }] }, { signal }); // get has no revision for a missing key
        return firstList(await this.#first);
      }

      const { revision } = await this.#first;
      if (!ArrayBuffer.isView(keys)) return { ...(await store.list(keys, { revision, signal })), revision };
      const pair = await store.get(keys, { revision, signal });
      return { kvs: pair ? [pair] : [], revision };
    } catch (error) {
      this.isOutdated ||= error instanceof CompactedError && !this.hasEnded;
      throw error;
    } finally {
      this.#pendingReads--;
    }
  }

  write(write: Write): void {
    if (this.hasEnded) throw new TypeError("the transaction has ended: await everything that uses tx");
    this.#writes.set(idOf(write.key), write);
  }

  /** Returns the revision of the writes, or undefined after a conflict. */
  async commit(fence: Fence | undefined): Promise<number | undefined> {
    this.hasEnded = true;
    if (this.isOutdated) return undefined;
    if (this.#pendingReads > 0)
      throw new TypeError("a tx.get or tx.list wasn't awaited, so nothing was written");
    if (this.#writes.size === 0 && !fence) return 0; // its reads come from a single revision

    const compare: Compare[] = [...(fence ? [fence] : []), ...this.#reads.values(), ...this.#ranges.values()];
    if (Math.max(compare.length, this.#writes.size) > MAX_KEYS)
      throw new InvalidRequestError(
        `a transaction can check ${MAX_KEYS} reads and write ${MAX_KEYS} keys, but this one has ${compare.length} reads ` +
          `(a fence, each range, and each listed key count) and ${this.#writes.size} writes: split it up`,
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

    if (fence && firstList(result).kvs[0]?.createRevision !== fence.createRevision)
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
      const excludesCopy = [...this.#writes.keys()].some((id) => this.#reads.get(id)?.modRevision);
      if (!(error instanceof OutcomeUnknownError && excludesCopy)) throw error;
      const copy = await send().catch(() => undefined);
      if (!copy?.succeeded) throw error;
      return copy;
    }
  }
}
