// Decodes replies. wasm/internal/npm/nodewire defines the format, and kv/codec that of responses.
import { nextTurn } from "./environment.ts";
import {
  CompactedError,
  DamagedError,
  EncodingError,
  FutureRevisionError,
  InvalidRequestError,
  LeaseNotFoundError,
  LockedError,
  NoSpaceError,
  OutcomeUnknownError,
  type StoreError,
  UnavailableError,
} from "./errors.ts";
import type { Data, KeyValue, ListResult, OperationResult, WatchEvent } from "./types.ts";

const ResponseKind = { range: 1, put: 2, delete: 3, txn: 4 } as const;

/** Part of a NoSpaceError. A put needs three blocks of browser/reserve.ts, 1 MiB for its spare, and 1 MiB for the log. */
export const MIN_BROWSER_SPACE = "in a browser, even an empty store needs 15 MiB of the origin's quota";

/** Reports whether more replies with the same ID will follow this one. */
export function isWatchResponse(reply: Uint8Array): boolean {
  return reply[0] === 0 && reply[1] === 1; // the flags for an error and a watch response
}

/** Turns the bytes of a key or a value into what the caller gets. The result must not share their memory. */
export type Decoding<T extends Data> = (bytes: Uint8Array) => T;

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export const asBytes: Decoding<Uint8Array> = (bytes) => bytes.slice();

export const asString: Decoding<string> = (bytes) => {
  try {
    return utf8.decode(bytes);
  } catch (cause) {
    throw new EncodingError("a key or value in the response is not UTF-8: read it with store.bytes", {
      cause,
    });
  }
};

/** Up to this length, decoding ASCII by hand is faster than a browser's TextDecoder. */
const MAX_SHORT_TEXT = 32;

/** Returns the text from `start` to `end`, or undefined unless it is ASCII. */
function asciiText(bytes: Uint8Array, start: number, end: number): string | undefined {
  const codes = new Array<number>(end - start);
  let allBits = 0;
  for (let i = start; i < end; i++) allBits |= codes[i - start] = bytes[i] as number;
  return allBits < 128 ? String.fromCharCode(...codes) : undefined;
}

/** Decodes a key and its value that were read as bytes. */
export function decodeKeyValue<T extends Data>(kv: KeyValue<Uint8Array>, decode: Decoding<T>): KeyValue<T> {
  return { ...kv, key: decode(kv.key), value: decode(kv.value) };
}

/** Decoding this many bytes of short keys takes a few milliseconds. */
const BYTES_PER_TURN = 256 << 10;

/** Reads one reply. It begins with flags that say what it is, and its fields begin with a revision or a length. */
export class Reader<T extends Data> {
  readonly #bytes: Uint8Array;
  readonly #decode: Decoding<T>;
  #offset = 0;
  readonly kind: number;
  readonly revision: number;

  constructor(reply: Uint8Array, decode: Decoding<T>) {
    this.#bytes = reply;
    this.#decode = decode;
    // The flags stand for an error, a watch response, a status and a snapshot.
    const isResponse = !(this.flag() || this.flag() || this.flag() || this.flag());
    this.kind = isResponse ? this.integer() : 0;
    this.revision = this.integer();
  }

  /** Reads a uvarint that is not negative and fits a number. */
  integer(): number {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = this.#bytes[this.#offset++] ?? 0;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  }

  /** Reads a signed integer of 64 bits. */
  bigint(): bigint {
    for (let value = 0n, shift = 0n; ; shift += 7n) {
      const byte = this.#bytes[this.#offset++] ?? 0;
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asIntN(64, value);
    }
  }

  flag(): boolean {
    return this.integer() !== 0;
  }

  data(): T {
    const length = this.integer();
    const start = this.#offset;
    this.#offset += length;
    const isShortText = length <= MAX_SHORT_TEXT && this.#decode === asString;
    const text = isShortText ? asciiText(this.#bytes, start, this.#offset) : undefined;
    return (text as T | undefined) ?? this.#decode(this.#bytes.subarray(start, this.#offset));
  }

  /** Returns the bytes that have not been read, without copying them. */
  rest(): Uint8Array {
    return this.#bytes.subarray(this.#offset);
  }

  list<Item>(read: () => Item): Item[] {
    const items: Item[] = [];
    for (let n = this.integer(); n > 0; n--) items.push(read());
    return items;
  }

  keyValue(): KeyValue<T> {
    const kv: KeyValue<T> = {
      key: this.data(),
      value: this.data(),
      createRevision: this.integer(),
      modRevision: this.integer(),
      version: this.integer(),
    };
    const lease = this.#bytes[this.#offset] === 0 ? this.integer() : this.bigint(); // most keys have no lease
    if (lease) kv.lease = String(lease);
    return kv;
  }

  /** Reads the events of a watch response, which has whole revisions. */
  events(): WatchEvent<T>[] {
    let before: WatchEvent<T> | undefined;
    return this.list(() => {
      const type = this.flag() ? "delete" : "put";
      const event: WatchEvent<T> = { type, ...this.keyValue(), endsRevision: true };
      if (this.flag()) event.previous = this.keyValue();

      if (before?.modRevision === event.modRevision) before.endsRevision = false;
      before = event;
      return event;
    });
  }

  /** Reads the first key of a range. */
  firstOfRange(): KeyValue<T> | undefined {
    this.integer(); // the count
    this.flag();
    return this.integer() > 0 ? this.keyValue() : undefined;
  }

  /** Like `result`, for a range that might be too long to read without a turn of the event loop. */
  async longRange(): Promise<ListResult<T>> {
    const [count, more] = [this.integer(), this.flag()];
    const kvs: KeyValue<T>[] = [];
    for (let n = this.integer(), turnAt = BYTES_PER_TURN; n > 0; n--) {
      if (this.#offset > turnAt) {
        await new Promise<void>(nextTurn);
        turnAt = this.#offset + BYTES_PER_TURN;
      }
      kvs.push(this.keyValue());
    }
    return { type: "get", revision: this.revision, kvs, count, more };
  }

  /** Reads the rest of the response to an operation. None is asked for previous values, so those are empty. */
  result(kind = this.kind, revision = this.revision): OperationResult<T> {
    switch (kind) {
      case ResponseKind.range: {
        const [count, more] = [this.integer(), this.flag()];
        return { type: "get", revision, kvs: this.list(() => this.keyValue()), count, more };
      }
      case ResponseKind.put:
        this.flag();
        return { type: "put", revision };
      case ResponseKind.delete: {
        const deleted = this.integer();
        this.integer();
        return { type: "delete", revision, deleted };
      }
      case ResponseKind.txn: {
        const succeeded = this.flag();
        // As in etcd, a nested transaction has no revision of its own.
        const responses = this.list(() => this.result(this.integer(), this.integer() || revision));
        return { type: "txn", revision, succeeded, responses };
      }
      default:
        throw new Error(`unknown response kind ${kind}: this is a bug, so please report it`);
    }
  }
}

/** The limits that etcd's messages don't give. They are kv.MaxTxnOps, kv.MaxRequestBytes and kv.MaxTTL. */
const LIMITS: Record<string, string> = {
  "etcdserver: too many operations in txn request":
    "compare, success, and failure are limited to 128 items each (in a nested transaction, 128 minus the " +
    "length of its parent's longest list); split the transaction or spread its operations over nested ones",
  "etcdserver: request is too large": "the limit is 1.5 MiB, including all keys and values; split it up",
  "etcdserver: too large lease TTL": "the maximum is 9000000000 seconds",
};

/** Returns the error for a request that is refused with one of etcd's messages. */
export function invalidRequest(message: string): InvalidRequestError {
  return new InvalidRequestError(LIMITS[message] ? `${message}: ${LIMITS[message]}` : message);
}

/**
 * A snapshot is intact, but importing it needs `replace`. This class is not part of the package's API, and so keeps its
 * parent's name.
 */
export class NotNewError extends InvalidRequestError {}

/** The errors in the order of nodewire.Code. */
const ERRORS: ((message: string, revision: number) => StoreError)[] = [
  invalidRequest,
  (message) => new OutcomeUnknownError(`${message}; the write may have taken effect`),
  (message, revision) => new CompactedError(`${message}; the oldest available is ${revision}`, revision),
  (message) => new FutureRevisionError(message),
  (message) => new LeaseNotFoundError(message),
  (message) =>
    new NoSpaceError(
      `${message}: if the disk is full, free some space; if the store has reached its quota (256 MiB by ` +
        "default; see status()), delete keys and call reclaimSpace(), which discards all history; " +
        "if its history setting keeps too much, open the store with history: 0; " +
        MIN_BROWSER_SPACE,
    ),
  (message) =>
    new LockedError(
      `${message} by another thread or process, such as a worker: close the store there first; ` +
        "calls to open only share a store within the same thread and global object; " +
        "in Next.js, open it during a request, not at the top level of a module",
    ),
  (message) => new DamagedError(message),
  (message) => new UnavailableError(message.replace("AllowUnlocked", "allowUnlocked")),
  (message) => new NotNewError(`${message}; to discard its contents, pass { replace: true }`),
];

/** Returns the error in a reply, or undefined if it has none. */
export function decodeError(reply: Uint8Array): StoreError | undefined {
  if (reply[0] !== 1) return undefined;
  const reader = new Reader(reply, (bytes) => new TextDecoder().decode(bytes));
  return ERRORS[reader.integer()]?.(reader.data(), reader.revision);
}
