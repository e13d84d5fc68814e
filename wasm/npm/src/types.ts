/** A key or a value. A string is stored as UTF-8. */
export type Data = string | Uint8Array;

/**
 * One key, all keys with a prefix, or the keys from `start` up to but excluding `end`, in byte order. A range skips the
 * keys of locks, which are under "castaway/lock/", unless it starts there.
 */
export type Keys =
  | Data
  | { prefix: Data; start?: never; end?: never }
  | { start: Data; end?: Data | undefined; prefix?: never };

/** A key with its value. */
export interface KeyValue<T extends Data = string> {
  key: T;
  value: T;
  /** The revision at which the key was last created. */
  createRevision: number;
  /** The revision of the key's last change. */
  modRevision: number;
  /** The number of puts since the key was created. */
  version: number;
  /** The ID of the key's lease, if it has one. */
  lease?: string;
}

/** Options for `open`. */
export interface OpenOptions {
  /** Acknowledges writes before syncing them, so a power failure might lose the latest ones. The default is false. */
  noSync?: boolean | undefined;
  /**
   * The maximum size of the store in bytes, including history, up to 512 MiB. It's all kept in memory, and a full store
   * can need five times as much. The default is 256 MiB.
   */
  quota?: number | undefined;
  /**
   * The minimum number of recent revisions that stay readable, or Infinity to keep them all. The store keeps them even
   * if this makes writes fail for lack of space. It also keeps additional recent history, up to a size limit.
   *
   * The store and its snapshots remember this setting, and it applies whenever the option is omitted. A new store
   * starts at 0. `castaway serve` doesn't affect it, and `importSnapshot` applies a snapshot's setting unless you've
   * chosen one for the receiving store.
   */
  history?: number | undefined;
  /** Opens a directory even if the host can't lock it. You must then ensure that nothing else opens it. */
  allowUnlocked?: boolean | undefined;
  /**
   * After the first write to a named store, asks the browser never to delete the origin's data on its own. The default
   * is true. Set it to false to choose the moment yourself, since Firefox shows a prompt. Node ignores this option.
   */
  persist?: boolean | undefined;
}

/** Options that every request accepts. */
export interface CallOptions {
  /**
   * Aborts the call, which then rejects with the signal's reason. A write that has already been sent rejects with
   * OutcomeUnknownError instead, because it might still take effect.
   */
  signal?: AbortSignal | undefined;
}

/** Options for `store.get`. */
export interface GetOptions {
  /** Reads the store as of this revision instead of the newest. */
  revision?: number | undefined;
}

/** Options for `store.list`, and for a `get` in a transaction. */
export interface ListOptions extends GetOptions {
  /** The maximum number of keys to return. */
  limit?: number | undefined;
  /** The field to sort the results by. The default is "key". */
  sortBy?: "key" | "version" | "createRevision" | "modRevision" | "value" | undefined;
  descending?: boolean | undefined;
  /** Omits the values: each result has an empty `value`. */
  keysOnly?: boolean | undefined;
}

export type IterateOptions = Pick<ListOptions, "revision" | "keysOnly">;

/** Options for `store.put`. */
export interface PutOptions {
  /**
   * The ID of the lease to attach the key to. The key is deleted when that lease expires or is revoked. A put without
   * this option detaches the key from its previous lease.
   */
  lease?: string | undefined;
  /**
   * Deletes the key after this many seconds, unless it's written again. The key gets a lease for that, which ends as soon
   * as it has no keys. Keys that one `transact` writes with the same `ttl` share a lease, so they expire together.
   */
  ttl?: number | undefined;
}

/** Options for `store.transact`. */
export interface TransactOptions {
  /** The fence from `store.lock`. If that lock has been lost, nothing is written and the call throws LockLostError. */
  fence?: Fence | undefined;
}

/** Options for `store.update`. */
export interface UpdateOptions extends TransactOptions {
  /** The ID of the lease to attach the key to if `update` creates it. This has no effect on an existing key. */
  lease?: string | undefined;
  /** Deletes the key after this many seconds. A key that already has a lease or a `ttl` keeps its deadline. */
  ttl?: number | undefined;
}

/** The reads and writes of one attempt at `store.transact`. */
export interface Tx<T extends Data = string> {
  /** Returns a key's value, or undefined if it doesn't exist. It sees one revision, plus the attempt's own writes. */
  get(key: Data): Promise<T | undefined>;
  /**
   * Returns the keys and values in a range, in ascending order and as `get` would see them. The transaction runs again
   * if another writer adds, changes, or deletes a key in the range.
   */
  list(keys?: Exclude<Keys, Data>): Promise<{ kvs: { key: T; value: T }[]; count: number }>;
  /** Creates a key or replaces its value when the transaction commits. */
  put(key: Data, value: Data, options?: PutOptions): void;
  /** Deletes a key when the transaction commits. */
  delete(key: Data): void;
}

/** Options for `store.lock`. */
export interface LockOptions extends CallOptions {
  /** For how many seconds a holder that has crashed or is cut off keeps the lock. */
  ttl: number;
}

/** What `store.lock` gives its holder. */
export interface Lock {
  /**
   * Is aborted when the holder should stop: with LockLostError if the lock is lost, with UnavailableError if the store
   * is being closed, or with the reason of the `signal` option. A normal release doesn't abort it.
   */
  signal: AbortSignal;
  /** Pass this as the `fence` option of `transact` or `update`, or as a comparison in `txn`. */
  fence: Fence;
}

/** A comparison that is true only while its holder has the lock. */
export interface Fence {
  key: string;
  /** The fencing token, for other systems that you write to. Each holder's is higher than the previous one's. */
  createRevision: number;
}

/** Options for `store.importSnapshot`. */
export interface ImportOptions {
  /** Replaces the contents of a store that has been written to. The default is false. */
  replace?: boolean | undefined;
  /**
   * Keeps the snapshot's revisions, so the store will reuse those of any writes that followed the snapshot. This needs a
   * new store. The default is false.
   */
  exactCopy?: boolean | undefined;
}

/** Options for `store.watch`. */
export interface WatchOptions extends CallOptions {
  /** The first revision to report events for. By default, the watch starts with the next revision. */
  from?: number | undefined;
  /** Adds the key's previous state to each event. */
  previous?: boolean | undefined;
}

/**
 * A condition on one key or on every key in a range. `is` defaults to "=". For a missing key, the version and revisions
 * count as 0, and any comparison of the value is false. Use the lease "0" to mean no lease.
 */
export type Compare = { key: Keys; is?: "=" | "!=" | "<" | ">" | undefined } & OneOf<{
  value: Data;
  version: number;
  createRevision: number;
  modRevision: number;
  lease: string;
}>;

/** An object with exactly one of the fields. */
type OneOf<Fields> = {
  [Name in keyof Fields]: Pick<Fields, Name> & { [Other in Exclude<keyof Fields, Name>]?: never };
}[keyof Fields];

/** A step in a branch of a transaction. */
export type Operation =
  | ({ get: Keys } & ListOptions)
  | ({ put: Data; value: Data } & Pick<PutOptions, "lease">)
  | { delete: Keys }
  | Transaction;

/** An atomic step that executes `success` if all comparisons hold, and `failure` otherwise. */
export interface Transaction {
  compare?: readonly Compare[] | undefined;
  success?: readonly Operation[] | undefined;
  failure?: readonly Operation[] | undefined;
}

/** The result of a put. In every kind of result, `revision` is the store's revision after the request. */
export interface PutResult {
  type: "put";
  revision: number;
}

/** The result of `store.list`, or of a `get` in a transaction. */
export interface ListResult<T extends Data = string> {
  type: "get";
  revision: number;
  kvs: KeyValue<T>[];
  /** The number of keys in the range, regardless of the limit. */
  count: number;
  /** Whether any keys were left out because of the limit. */
  more: boolean;
}

/** The result of a deletion. `deleted` is the number of keys that were deleted. */
export interface DeleteResult {
  type: "delete";
  revision: number;
  deleted: number;
}

/** The result of a transaction. `succeeded` is true if all comparisons held and `success` was executed. */
export interface TxnResult<T extends Data = string> {
  type: "txn";
  revision: number;
  succeeded: boolean;
  /** One result for each operation in the branch that was executed. */
  responses: OperationResult<T>[];
}

export type OperationResult<T extends Data = string> =
  PutResult | ListResult<T> | DeleteResult | TxnResult<T>;

/** A change to a key. `modRevision` is the revision of the change, and `value` is empty for a deletion. */
export interface WatchEvent<T extends Data = string> extends KeyValue<T> {
  type: "put" | "delete";
  /**
   * Whether this is the watch's last event for its revision. A transaction, range deletion, or lease expiry can change
   * several keys in one revision, so a copy of the keys is only consistent after such an event.
   */
  endsRevision: boolean;
  /**
   * The key and its value before the change. This is only set if the watch uses the `previous` option, the key existed,
   * and its previous state hasn't been compacted.
   */
  previous?: KeyValue<T>;
}

/** The result of `lease.timeToLive`. `grantedTtl` is the full time to live, in seconds. */
export interface LeaseStatus<T extends Data = string> {
  /** The remaining time in whole seconds, rounded down. */
  ttl: number;
  grantedTtl: number;
  keys: T[];
}

/** The result of `store.status`. */
export interface StoreStatus {
  revision: number;
  /** The revision of the last compaction, or 0 if there hasn't been one. Earlier revisions can't be read. */
  compactedRevision: number;
  /** The size of the store and its limit, in bytes. */
  size: number;
  quota: number;
  /**
   * Whether the data stays until someone deletes it. This is true for a directory in Node and false for a store in
   * memory. In a browser, it reports whether the origin has been granted persistent storage.
   */
  persisted: boolean;
}
