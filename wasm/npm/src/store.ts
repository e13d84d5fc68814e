/// <reference lib="esnext.disposable" preserve="true" />
import { bindDispose, bindMethods } from "./bind.ts";
import { Client, randomId, randomLeaseId, throwIfAborted } from "./client.ts";
import type { Connect } from "./connection.ts";
import { asBytes, asString, type Decoding, decodeError, decodeKeyValue, Reader } from "./decode.ts";
import {
  type Call,
  checkFields,
  checkLeaseOptions,
  copyRange,
  copySpan,
  encode,
  invalidArgument,
  LIST_OPTIONS,
  type Span,
  toRange,
  toSpan,
} from "./encode.ts";
import { Lease } from "./lease.ts";
import { live } from "./recipes/live.ts";
import { lock } from "./recipes/lock.ts";
import type { Handle } from "./recipes/retry.ts";
import { transact, update } from "./recipes/transact.ts";
import type {
  CallOptions,
  Data,
  DeleteResult,
  GetOptions,
  ImportOptions,
  IterateOptions,
  Keys,
  KeyValue,
  ListOptions,
  ListResult,
  Lock,
  LockOptions,
  PutOptions,
  PutResult,
  StoreStatus,
  Transaction,
  TransactOptions,
  Tx,
  TxnResult,
  UpdateOptions,
  WatchOptions,
} from "./types.ts";
import { Watch } from "./watch.ts";

const GET_FIELDS = ["revision", "signal"];
const PUT_FIELDS = ["lease", "ttl", "signal"];
const LIST_FIELDS = [...LIST_OPTIONS, "signal"];
const ITERATE_FIELDS = ["revision", "keysOnly", "signal"];

/** `iterate` asks for as many keys as make this many bytes, judging by the last page. */
const PAGE_BYTES = 512 << 10;
const MAX_PAGE_KEYS = 256;

let storesInMemory = 0;

/** Protects a store's files from a host that might delete them to free space. */
export interface Persistence {
  afterWrite?(): void;
  isPersisted(): Promise<boolean>;
}

/**
 * A key-value store with etcd's semantics, as returned by `open`. Every call is linearizable, meaning that it takes
 * effect atomically at some point between its start and its result. Each change increments the store's revision, a
 * counter that you can use to read or watch earlier states.
 *
 * Keys and values are returned as `T`, which is a string by default and a Uint8Array for `store.bytes`. Invalid
 * arguments cause a TypeError, and failures of the store cause a StoreError.
 *
 * @example
 * const store = await open("data");
 * await store.put("greeting", "hello");
 * console.log((await store.get("greeting"))?.value); // hello
 * await store.close();
 */
export class Store<T extends Data = string> {
  /** Calls `close`, for `await using`. */
  declare [Symbol.asyncDispose]: () => Promise<void>;
  readonly #client: Client;
  readonly #decode: Decoding<T>;
  /** The same for all objects in this process that share a store. */
  readonly #name: string;
  /** A store in memory has none. */
  readonly #persistence: Persistence | undefined;
  #bytes: Store<Uint8Array> | undefined;

  private constructor(client: Client, decode: Decoding<T>, name: string, persistence?: Persistence) {
    this.#name = name;
    this.#persistence = persistence;
    this.#client = client;
    this.#decode = decode;
    bindMethods(this);
    bindDispose(this, () => this.close());
  }

  /** @internal */
  static async connect(name: string, connect: Connect, persistence?: Persistence): Promise<Store> {
    const client = await Client.connect(connect);
    return new Store(client, asString, name || `memory #${++storesInMemory}`, persistence);
  }

  /** A view of the same store that returns keys and values as bytes. */
  get bytes(): Store<Uint8Array> {
    this.#bytes ??= new Store(this.#client, asBytes, this.#name, this.#persistence);
    return this.#bytes;
  }

  /** Returns a key and its value, or undefined if the key doesn't exist. */
  async get(key: Data, options: GetOptions & CallOptions = {}): Promise<KeyValue<T> | undefined> {
    const call = encode.get(key, options);
    const reply = await this.#call(call, options, GET_FIELDS);
    if (options.revision) this.#client.noteRead(options.revision);
    return this.#read(call, reply).firstOfRange();
  }

  /** Returns the keys and values in a range, all from the same revision. By default, it returns every key but those of locks. */
  async list(
    keys: Exclude<Keys, Data> = { prefix: "" },
    options: ListOptions & CallOptions = {},
  ): Promise<ListResult<T>> {
    const call = encode.range(toRange("list", keys), options);
    const { revision } = options;
    const reader = await this.#send(call, options, LIST_FIELDS);
    if (revision || options.limit) this.#client.noteRead(revision ?? reader.revision);
    return reader.longRange();
  }

  /**
   * Yields the keys in a range in ascending order. Unlike `list`, it only holds a few keys in memory at a time. All
   * keys come from the revision that was current at the first `next()`, so the loop can rewrite or delete them as it
   * goes.
   *
   * The store normally keeps that revision until the loop ends. However, the iterator might throw CompactedError if the
   * history exceeds its budget by 128 MiB or fills the quota, or if the loop spends more than five minutes on 256 keys.
   *
   * The store has to keep the old values of any keys you overwrite, so if it's about half full or more, fetch the pages
   * yourself with `list({ start, end }, { limit })`. Set each page's `start` to the previous page's last key plus
   * `"\0"`.
   */
  iterate(
    keys: Exclude<Keys, Data> = { prefix: "" },
    options: IterateOptions & CallOptions = {},
  ): AsyncGenerator<KeyValue<T>, void, undefined> {
    // A generator doesn't run until its first `next()`, by which time the caller might have reused the arguments.
    try {
      checkFields("options", options, ITERATE_FIELDS);
      const { revision, keysOnly, signal } = options;
      return this.#iterate(copySpan(toRange("iterate", keys)), { revision, keysOnly, signal });
    } catch (error) {
      return rejectNext(error);
    }
  }

  async *#iterate(
    [start, end]: Span,
    { revision, keysOnly, signal }: IterateOptions & CallOptions,
  ): AsyncGenerator<KeyValue<T>, void, undefined> {
    const reader = randomId();

    // The read is wrapped in a transaction. For a plain read with a limit, the node would add a hold of its own, which
    // the end of this loop could not release.
    const read = async (until: Uint8Array, page: ListOptions) => {
      const call = encode.rangeInTxn([start, until], page);
      const reply = await this.#send(call, { signal }, ["signal"], (bytes) => bytes);
      const size = reply.rest().length;
      return { size, ...((reply.result() as TxnResult<Uint8Array>).responses[0] as ListResult<Uint8Array>) };
    };

    try {
      for (let limit = 1; ;) {
        // A response counts the whole range, and at a past revision that is slow. So the current keys bound the page.
        const [, ahead] = await Promise.all([
          this.#client.hold(reader, () => revision, signal),
          read(end, { limit: limit + 1, keysOnly: true }),
        ]);
        revision ??= ahead.revision;
        const pageEnd = ahead.kvs[limit]?.key ?? end;
        const { kvs, more, size } = await read(pageEnd, { keysOnly, revision, limit });
        for (const kv of kvs) yield decodeKeyValue(kv, this.#decode);
        if (!more && pageEnd === end) return;

        // The next possible key after another ends with a zero byte.
        start = more ? Uint8Array.from([...(kvs.at(-1) as KeyValue<Uint8Array>).key, 0]) : pageEnd;
        limit = Math.min(Math.ceil((limit * PAGE_BYTES) / size), 2 * limit, MAX_PAGE_KEYS);
      }
    } finally {
      this.#client.release(reader);
    }
  }

  /** Creates a key or replaces its value. The request can be up to 1.5 MiB. */
  async put(key: Data, value: Data, options: PutOptions & CallOptions = {}): Promise<PutResult> {
    if (options.ttl !== undefined) return this.#putWithTtl(key, value, options);
    const call = encode.put(key, value, options.lease);
    return this.#read(call, await this.#call(call, options, PUT_FIELDS)).result() as PutResult;
  }

  async #putWithTtl(key: Data, value: Data, options: PutOptions & CallOptions): Promise<PutResult> {
    checkLeaseOptions(options);
    const call = encode.putWithTtl(key, value, options.ttl as number, randomLeaseId());
    return (await this.#send(call, options, PUT_FIELDS)).result() as PutResult;
  }

  /** Deletes a key, or every key in a range, in a single revision. */
  async delete(keys: Keys, options: CallOptions = {}): Promise<DeleteResult> {
    return (await this.#send(encode.delete(toSpan(keys)), options)).result() as DeleteResult;
  }

  /**
   * Executes a transaction atomically. If a comparison is false, the call returns `succeeded: false` instead of
   * throwing.
   *
   * `compare`, `success`, and `failure` can each contain up to 128 items, and a branch can change each key only once.
   * To write more keys, nest transactions: for example, 64 nested transactions can contain 64 operations each.
   */
  async txn(transaction: Transaction, options: CallOptions = {}): Promise<TxnResult<T>> {
    return (await this.#send(encode.txn(transaction), options)).result() as TxnResult<T>;
  }

  /**
   * Runs `work` as a serializable transaction, and returns its result. If another writer changes what `work` has read
   * through `tx`, its writes are discarded and it runs again, so it shouldn't have other effects. If it throws, nothing
   * is written. It can write up to 128 keys, and read as many, where a fence and each range count as one more.
   *
   * The writes are never applied twice. If a lost response leaves it open whether they were applied once, the call
   * throws OutcomeUnknownError.
   *
   * @example
   * await store.transact(async (tx) => tx.put("n", String(Number((await tx.get("n")) ?? 0) + 1)));
   */
  transact<Result>(
    work: (tx: Tx<T>) => Result | Promise<Result>,
    options: TransactOptions & CallOptions = {},
  ): Promise<Result> {
    return transact(this.#handle(), work, options);
  }

  /**
   * Atomically replaces a key's value with the result of `change`, which receives undefined if the key doesn't exist.
   * This is `transact` for a single key, except that an existing key keeps its lease.
   *
   * To avoid conflicts, updates to the same key within a process or tab run one at a time. However, the next one starts
   * anyway if `change` takes more than a second (or up to 16 seconds on a retry). If `change` itself writes the key
   * every time it's called, `update` never finishes.
   */
  update<Value extends Data>(
    key: Data,
    change: (value: T | undefined) => Value | Promise<Value>,
    options: UpdateOptions & CallOptions = {},
  ): Promise<{ revision: number; value: Value }> {
    return update(this.#handle(), key, change, options);
  }

  /**
   * Waits for the lock with the given name, runs `work`, releases the lock, and returns the result of `work`. Callers get
   * the lock one at a time and in turn, so a `work` that keeps running is an elected leader. A holder that asks for the
   * same lock again waits for itself.
   *
   * A holder can lose the lock at any moment, for example while its tab is frozen. It should stop once its `signal` is
   * aborted, and write with `transact`, `update`, or `txn` and its `fence`, since it might notice too late. If it has
   * lost the lock, the call throws LockLostError, unless `work` throws an error of its own. Its earlier writes stand.
   *
   * @example
   * await store.lock("report", { ttl: 10 }, ({ fence }) => store.update("report", writeReport, { fence }));
   */
  lock<Result>(
    name: string,
    options: LockOptions & { ifAvailable?: false | undefined },
    work: (lock: Lock) => Result | Promise<Result>,
  ): Promise<Result>;
  /** With `ifAvailable`, it returns undefined without running `work` if the lock is taken. */
  lock<Result>(
    name: string,
    options: LockOptions & { ifAvailable?: boolean | undefined },
    work: (lock: Lock) => Result | Promise<Result>,
  ): Promise<Result | undefined>;
  lock<Result>(name: string, options: LockOptions, work: (lock: Lock) => Result | Promise<Result>) {
    return this.#client.delayClose(lock(this.bytes.#handle(), name, options, work));
  }

  /**
   * Yields the keys in a range, and then again whenever they have changed. Each list comes from a single revision, the
   * newest when you ask for it, so a slow reader skips the ones in between. The loop continues through compactions,
   * restores, and changes of owner. It ends when the store is closed, and throws the reason if its signal is aborted.
   *
   * @example
   * for await (const jobs of store.live({ prefix: "job/" })) render(jobs);
   */
  live(keys: Exclude<Keys, Data>, options: CallOptions = {}): AsyncGenerator<KeyValue<T>[], void, undefined> {
    try {
      checkFields("options", options, ["signal"]);
      const range = copyRange("live", keys);
      throwIfAborted(this.#client.ended);
      return live(this.#handle(), range, options.signal);
    } catch (error) {
      return rejectNext(error);
    }
  }

  /**
   * Starts watching a key or range for changes. Read the events with `for await`.
   *
   * The store keeps up to 128 MiB of extra history for a watch. One that needs more gets up to a second to catch up
   * while writes wait. If `history` is above 0, writes don't wait.
   */
  watch(keys: Keys, options: WatchOptions = {}): Watch<T> {
    return new Watch(this.#client, this.#decode, keys, options);
  }

  /**
   * Grants a lease that expires after `ttl` seconds unless it is renewed. A `ttl` of 1 is raised to 2. The lease keeps
   * counting down while the store is closed.
   */
  async lease(ttl: number, options: CallOptions = {}): Promise<Lease<T>> {
    return this.#lease((await this.#send(encode.grant(ttl), options)).bigint());
  }

  /** Returns all leases. */
  async leases(options: CallOptions = {}): Promise<Lease<T>[]> {
    const reply = await this.#send(encode.leases(), options);
    return reply.list(() => this.#lease(reply.bigint()));
  }

  /** Discards the history before a revision. Current values are kept, however old they are. */
  async compact(revision: number, options: CallOptions = {}): Promise<void> {
    await this.#send(encode.compact(revision), options);
  }

  /**
   * Discards all history and frees its disk space, which makes room after a NoSpaceError. The disk must have room
   * for one copy of the remaining keys. The history might be discarded even if the call fails.
   */
  async reclaimSpace(options: CallOptions = {}): Promise<void> {
    await this.#send(encode.reclaim(), options);
  }

  /**
   * Returns a snapshot of all keys, their history, and the leases as of a single revision. You can load it with
   * `importSnapshot` or `castaway restore`.
   */
  async exportSnapshot(options: CallOptions = {}): Promise<Uint8Array<ArrayBuffer>> {
    return (await this.#send(encode.export(), options)).rest().slice();
  }

  /**
   * Atomically loads the result of `exportSnapshot`. If the snapshot is damaged or doesn't fit, the store stays as it is.
   *
   * A store that has been written to needs `replace`. Unless you pass `exactCopy`, the snapshot's revisions are raised
   * above any that a client can have seen, in this store or in a lost one. A comparison with an earlier revision then
   * fails, watches throw CompactedError, and all locks are lost, even one that the caller holds. Await the call before
   * you write again, because it first has to read a Blob.
   */
  async importSnapshot(
    snapshot: Uint8Array | ArrayBuffer | Blob,
    options: ImportOptions & CallOptions = {},
  ): Promise<void> {
    const { replace = false, exactCopy = false } = options;
    if (typeof replace !== "boolean") throw invalidArgument("replace", "true or false", replace);
    if (typeof exactCopy !== "boolean") throw invalidArgument("exactCopy", "true or false", exactCopy);
    if (replace && exactCopy) throw new TypeError("options: expected replace or exactCopy, found both");

    const mode = replace ? "replace" : exactCopy ? "exactCopy" : "new";
    const bytes = isBlob(snapshot) ? await snapshot.arrayBuffer() : snapshot;
    await this.#send(encode.import(bytes, mode), options, ["replace", "exactCopy", "signal"]);
  }

  /** Returns the store's revisions, size, and quota, and whether its files are safe from eviction. */
  async status(options: CallOptions = {}): Promise<StoreStatus> {
    const reply = await this.#send(encode.status(), options);
    const compactedRevision = Math.max(0, Number(reply.bigint()));
    const size = reply.integer();
    const quota = reply.integer();
    const persisted = (await this.#persistence?.isPersisted()) ?? false;
    return { revision: reply.revision, compactedRevision, size, quota, persisted };
  }

  /**
   * Waits for the requests that have already been sent, then closes the store. A `lock`, `update`, or `transact` that hasn't
   * sent its write yet will fail. Watches end between revisions and might miss the latest ones. If the store had already failed,
   * `close` still releases it but throws the cause of the failure.
   *
   * The `signal` of each lock is aborted, and the lock is released once its function has returned. `close` waits up to a
   * second for that, but the function can no longer use this handle.
   *
   * Other callers of `open` can keep using the same store. You won't lose data if your program exits without calling
   * `close`.
   */
  close(): Promise<void> {
    return this.#client.close();
  }

  #handle(): Handle<T> {
    const commit: Handle<T>["commit"] = async (txn, leases, signal) => {
      const reply = await this.#send(encode.txn(txn, leases), { signal }, ["signal"], asBytes);
      return reply.result() as TxnResult<Uint8Array>;
    };
    const holds: Handle<T>["holds"] = async (fence) => {
      const call = encode.txn({ compare: [fence] });
      return (this.#read(call, await this.#client.callWhileClosing(call)).result() as TxnResult<T>).succeeded;
    };
    return { store: this, name: this.#name, decode: this.#decode, client: this.#client, commit, holds };
  }

  #lease(id: bigint): Lease<T> {
    return new Lease(String(id), (call, options) => this.#send(call, options), this.#client.ended);
  }

  /** Combines `#call` and `#read`. `get` and `put` don't use it, which saves them a promise. */
  async #send<Value extends Data = T>(
    call: Call,
    options: CallOptions,
    fields = ["signal"],
    decode?: Decoding<Value>,
  ): Promise<Reader<Value>> {
    return this.#read(call, await this.#call(call, options, fields), decode);
  }

  /** Sends a call whose options may have the given fields. */
  #call(call: Call, options: CallOptions, fields: string[]): Promise<Uint8Array> {
    checkFields("options", options, fields);
    return this.#client.call(call, options.signal);
  }

  /** Returns a reader for the reply to a call, unless that is an error. */
  #read<Value extends Data = T>(
    call: Call,
    reply: Uint8Array,
    decode = this.#decode as Decoding<Data> as Decoding<Value>,
  ): Reader<Value> {
    const error = decodeError(reply);
    if (error) throw error;
    if (!call.isRepeatable) this.#persistence?.afterWrite?.();
    return new Reader(reply, decode);
  }
}

// instanceof would fail for a Blob of another realm.
function isBlob(value: unknown): value is Blob {
  return typeof (value as Blob | undefined)?.arrayBuffer === "function";
}

/** Returns an iterator whose first `next()` rejects, since an async API shouldn't throw synchronously. */
async function* rejectNext(error: unknown): AsyncGenerator<never, void, undefined> {
  yield Promise.reject<never>(error);
}
