// Encodes calls. wasm/internal/npm/nodewire defines the format, and kv/codec.go the fields of requests.
import { invalidRequest } from "./decode.ts";
import { InvalidRequestError } from "./errors.ts";
import type { NodeOptions } from "./options.ts";
import { pooledCopy } from "./pool.ts";
import type { Compare, Data, Keys, ListOptions, Operation, PutOptions, Transaction } from "./types.ts";

/** The first byte of a call. */
export const CallKind = {
  request: 1,
  watch: 2,
  cancel: 3,
  next: 4,
  status: 5,
  defragment: 6,
  reclaim: 7,
  export: 8,
  import: 9,
  hold: 10,
  release: 11,
  close: 12,
} as const;

/** The calls that acknowledge one response of a watch, and that end a watch. */
export const NEXT = Uint8Array.of(CallKind.next);
export const CANCEL = Uint8Array.of(CallKind.cancel);

const RequestKind = {
  range: 1,
  put: 2,
  delete: 3,
  txn: 4,
  compact: 5,
  grant: 6,
  revoke: 7,
  keepAlive: 8,
  timeToLive: 9,
  leases: 10,
  timed: 15,
} as const;

// These lists are in the order of the enums in package kv.
const SORT_TARGETS = ["key", "version", "createRevision", "modRevision", "value"];
const COMPARE_TARGETS = ["version", "createRevision", "modRevision", "value", "lease"];
const OPERATORS = ["=", ">", "<", "!="];

/** In the order of core.ImportMode. */
const IMPORT_MODES = ["new", "replace", "exactCopy"] as const;

/** As kv.MaxTxnOps. The limit also ends the encoding of a transaction that contains itself. */
const MAX_NESTING = 128;

/** Much more than the store accepts. It keeps a huge request from growing the module's memory, which never shrinks. */
const MAX_CALL_BYTES = 4 << 20;

const NUL = Uint8Array.of(0);
const utf8 = new TextEncoder();
/** Up to this length, copying ASCII by hand is several times faster than a browser's TextEncoder. */
const MAX_SHORT_TEXT = 512;
const LONE_SURROGATE = /\p{Surrogate}/u;

/** Builds one call at a time in a buffer that it reuses. */
class Writer {
  #bytes = new Uint8Array(4096);
  #length = 0;

  begin(kind?: number): this {
    this.#length = 0;
    return kind ? this.integer(kind) : this;
  }

  finish(): Uint8Array {
    return pooledCopy(this.#bytes, 0, this.#length);
  }

  #reserve(size: number): void {
    if (this.#length + size <= this.#bytes.length) return;
    if (this.#length + size > MAX_CALL_BYTES) throw invalidRequest("etcdserver: request is too large");
    const larger = new Uint8Array(Math.min(MAX_CALL_BYTES, 2 * (this.#length + size)));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }

  /** Appends a uvarint. */
  integer(value: number | bigint): this {
    this.#reserve(10);
    let n = value;
    if (typeof n === "bigint") {
      for (n = BigInt.asUintN(64, n); n > 127n; n >>= 7n)
        this.#bytes[this.#length++] = Number(n & 127n) | 128;
    } else {
      for (; n > 127; n = Math.floor(n / 128)) this.#bytes[this.#length++] = (n % 128) | 128;
    }
    this.#bytes[this.#length++] = Number(n);
    return this;
  }

  data(bytes: Uint8Array): this {
    this.integer(bytes.length).#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Appends a field with a key or a value of the caller, which has that name in errors. */
  text(number: number, name: string, data: Data): this {
    if (typeof data !== "string" || data === "" || data.length > MAX_SHORT_TEXT)
      return this.field(number, toBytes(name, data));

    const start = this.#length;
    this.integer(number).integer(data.length).#reserve(data.length);
    const bytes = this.#bytes;
    const offset = this.#length;
    let allBits = 0;
    for (let i = 0; i < data.length; i++) allBits |= bytes[offset + i] = data.charCodeAt(i);

    const isAscii = allBits < 128;
    this.#length = isAscii ? offset + data.length : start;
    return isAscii ? this : this.field(number, toBytes(name, data));
  }

  /** Appends a field of a request, unless it is zero or empty. */
  field(number: number, value: number | bigint | boolean | Uint8Array | undefined): this {
    if (typeof value === "object") return value.length > 0 ? this.integer(number).data(value) : this;
    return value ? this.integer(number).integer(value === true ? 1 : value) : this;
  }
}

const writer = new Writer();

function formatValue(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 40));
  if (value instanceof Promise) return "a promise";
  if (typeof value === "object" && value)
    return `an object with the fields {${Object.keys(value).slice(0, 5)}}`;
  return typeof value === "bigint" ? `${value}n` : String(value);
}

export function invalidArgument(name: string, expected: string, found: unknown): TypeError {
  return new TypeError(`${name}: expected ${expected}, found ${formatValue(found)}`);
}

/** Rejects fields that are not among `names`. A misspelled comparison or option must not be ignored. */
export function checkFields(name: string, value: unknown, names: readonly string[]): void {
  if (typeof value !== "object" || !value || Array.isArray(value))
    throw invalidArgument(name, "an object", value);
  if ("then" in value && typeof value.then === "function")
    throw new TypeError(`${name}: expected an object, found a promise`);
  for (const field in value) {
    if (!names.includes(field)) throw invalidArgument(name, `only the fields ${names.join(", ")}`, field);
  }
}

/** Returns `value` if it is a whole number of at least `min`. */
export function checkInteger(name: string, value: unknown, min = 0): number {
  if (Number.isSafeInteger(value) && (value as number) >= min) return value as number;
  throw invalidArgument(name, `a whole number of at least ${min}`, value);
}

/** Like checkInteger with a minimum of 1, but returns 0 for undefined. To etcd, 0 would mean "no such option". */
function optionalInteger(name: string, value: unknown): number {
  return value === undefined ? 0 : checkInteger(name, value, 1);
}

function checkLease(id: unknown): bigint {
  const value = typeof id === "string" && /^-?\d{1,19}$/.test(id) ? BigInt(id) : undefined;
  if (value !== undefined && BigInt.asIntN(64, value) === value) return value;
  throw invalidArgument("lease", "a lease ID (a 64-bit integer as a decimal string)", id);
}

/** Checks the options that give a key its lease. */
export function checkLeaseOptions({ lease, ttl }: PutOptions): void {
  if (lease !== undefined) checkLease(lease);
  if (ttl !== undefined) checkInteger("ttl", ttl, 1);
  if (lease !== undefined && ttl !== undefined)
    throw new TypeError("options: expected lease or ttl, found both");
}

function indexOf(name: string, value: unknown, choices: readonly unknown[]): number {
  const index = value === undefined ? 0 : choices.indexOf(value);
  if (index < 0) throw invalidArgument(name, `one of ${choices.join(" ")}`, value);
  return index;
}

// instanceof would fail for arrays of another realm, such as Node's Buffer under Jest.
function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";
}

export function toBytes(name: string, data: unknown): Uint8Array {
  if (isBytes(data)) return data;
  if (typeof data !== "string") throw invalidArgument(name, "a string or a Uint8Array", data);
  if (LONE_SURROGATE.test(data)) throw invalidArgument(name, "a string without lone surrogates", data);
  return utf8.encode(data);
}

/** Like toBytes, for data that is needed after the call returns, because the caller may reuse its buffers. */
export function copyBytes(name: string, data: unknown): Uint8Array {
  const bytes = toBytes(name, data);
  return bytes === data ? new Uint8Array(bytes) : bytes;
}

/** A range in etcd's notation: an empty end means one key, and the end "\0" means no end. */
export type Span = [key: Uint8Array, end: Uint8Array];

const NO_END = new Uint8Array();

export function toSpan(keys: Keys): Span {
  if (typeof keys !== "object" || !keys || isBytes(keys)) return [toBytes("key", keys), NO_END];
  if ("prefix" in keys) {
    checkFields("keys", keys, ["prefix"]);
    const prefix = toBytes("prefix", keys.prefix);
    const last = prefix.findLastIndex((byte) => byte < 0xff);
    const end = Uint8Array.from(prefix.subarray(0, last + 1), (byte, i) => (i === last ? byte + 1 : byte));
    return [prefix.length > 0 ? prefix : NUL, last < 0 ? NUL : end];
  }
  if (!("start" in keys)) throw invalidArgument("keys", "a key, {prefix} or {start, end}", keys);
  checkFields("keys", keys, ["start", "end"]);
  const start = toBytes("start", keys.start);
  const end = keys.end === undefined ? NUL : toBytes("end", keys.end);
  if (keys.end !== undefined && end.length <= 1 && !end[0]) {
    throw invalidArgument("end", "a key that can follow another, or no end at all", keys.end);
  }
  return [start.length > 0 ? start : NUL, end];
}

/** Like toSpan, for a method that doesn't take a single key. */
export function toRange(method: string, keys: Keys): Span {
  if (typeof keys === "string" || ArrayBuffer.isView(keys)) {
    throw new TypeError(`${method}: expected {prefix} or {start, end}; for one key, use get`);
  }
  return toSpan(keys);
}

/** Checks and copies a range that is needed after the call returns. */
export function copyRange(method: string, keys: Exclude<Keys, Data>): Exclude<Keys, Data> {
  toRange(method, keys);
  return Object.fromEntries(
    Object.entries(keys).map(([name, key]) => [name, key && copyBytes(name, key)]),
  ) as never;
}

/** Copies a span that is needed after the call returns, because the caller may reuse its buffers. */
export function copySpan([key, end]: Span): Span {
  return [Uint8Array.from(key), Uint8Array.from(end)];
}

export const LIST_OPTIONS = ["revision", "limit", "sortBy", "descending", "keysOnly"];
const GET_FIELDS = ["get", ...LIST_OPTIONS];

function writeRange(key: Data, end: Uint8Array, o: ListOptions): void {
  const target = indexOf("sortBy", o.sortBy, SORT_TARGETS);
  writer.integer(RequestKind.range).text(1, "key", key).field(2, end);
  writer.field(3, optionalInteger("revision", o.revision)).field(4, optionalInteger("limit", o.limit));
  writer.field(6, o.descending ? 2 : Math.min(target, 1)).field(7, target);
  writer.field(8, Boolean(o.keysOnly)).integer(0);
}

function writePut(key: Data, value: Data, lease: unknown): void {
  writer.integer(RequestKind.put).text(1, "key", key).text(2, "value", value);
  writer.field(3, lease === undefined ? 0 : checkLease(lease)).integer(0);
}

function writeDelete([key, end]: Span): void {
  writer.integer(RequestKind.delete).field(1, key).field(2, end).integer(0);
}

const COMPARE_FIELDS = ["key", "is", ...COMPARE_TARGETS];

function writeCompare(compare: Compare): void {
  checkFields("compare", compare, COMPARE_FIELDS);
  const [name, other] = COMPARE_TARGETS.filter((target) => target in compare);
  if (!name || other)
    throw invalidArgument("compare", `exactly one of ${COMPARE_TARGETS.join(", ")}`, compare);
  const operand = (compare as Record<string, unknown>)[name];
  const [key, end] = toSpan(compare.key);
  writer
    .field(1, key)
    .field(2, COMPARE_TARGETS.indexOf(name))
    .field(3, indexOf("is", compare.is, OPERATORS));
  if (name === "value") writer.text(5, name, operand as Data);
  else writer.field(4, name === "lease" ? checkLease(operand) : checkInteger(name, operand));
  writer.field(6, end).integer(0);
}

function listOf<T>(name: string, list: readonly T[] = []): readonly T[] {
  if (!Array.isArray(list)) throw invalidArgument(name, "an array", list);
  return list;
}

/** Writes a transaction, and reports whether it can write. */
function writeTxn(txn: Transaction, depth: number): boolean {
  if (depth > MAX_NESTING)
    throw new InvalidRequestError(`transactions are nested more than ${MAX_NESTING} levels deep`);
  checkFields("transaction", txn, ["compare", "success", "failure"]);
  writer.integer(RequestKind.txn);
  for (const compare of listOf("compare", txn.compare)) {
    writer.integer(1);
    writeCompare(compare);
  }
  let canWrite = false;
  [listOf("success", txn.success), listOf("failure", txn.failure)].forEach((branch, i) => {
    for (const operation of branch) {
      writer.integer(2 + i);
      canWrite = writeOperation(operation, depth) || canWrite;
    }
  });
  writer.integer(0);
  return canWrite;
}

/** Writes a step of a transaction, and reports whether it can write. */
function writeOperation(op: Operation, depth: number): boolean {
  if (typeof op !== "object" || !op)
    throw invalidArgument("operation", "{get}, {put, value} or {delete}", op);
  if ("get" in op) {
    checkFields("get", op, GET_FIELDS);
    writeRange(...toSpan(op.get), op);
    return false;
  }
  if ("put" in op) {
    checkFields("put", op, ["put", "value", "lease"]);
    writePut(op.put, op.value, op.lease);
  } else if ("delete" in op) {
    checkFields("delete", op, ["delete"]);
    writeDelete(toSpan(op.delete));
  } else {
    return writeTxn(op, depth + 1);
  }
  return true;
}

/** An encoded call that gets one reply. */
export interface Call {
  bytes: Uint8Array;
  /** Whether executing it twice is as good as once. Otherwise a lost reply leaves the outcome unknown. */
  isRepeatable: boolean;
}

function request(isRepeatable: boolean, write: () => void): Call {
  writer.begin(CallKind.request);
  write();
  return { bytes: writer.finish(), isRepeatable };
}

/** The leases that are granted with a write, and that end with their last key. It maps each TTL to the ID of its lease. */
export type TtlLeases = ReadonlyMap<number, string>;

/** Calls `write`, and wraps the request that it writes in a kv.TimedRequest if there are leases. */
function withLeases<Result>(leases: TtlLeases | undefined, write: () => Result): Result {
  if (!leases?.size) return write();
  writer.integer(RequestKind.timed);
  for (const [ttl, id] of leases)
    writer.integer(2).integer(RequestKind.grant).field(1, BigInt(id)).field(2, ttl).integer(0);
  writer.integer(3);
  const result = write();
  writer.integer(0);
  return result;
}

/** Encodes a request with at most two integer fields. */
function simpleRequest(isRepeatable: boolean, kind: number, first?: number | bigint, second?: number): Call {
  return request(isRepeatable, () => writer.integer(kind).field(1, first).field(2, second).integer(0));
}

export const encode = {
  get: (key: Data, options: ListOptions) => request(true, () => writeRange(key, NO_END, options)),
  range: (span: Span, options: ListOptions) => request(true, () => writeRange(...span, options)),
  rangeInTxn: (span: Span, options: ListOptions) =>
    request(true, () => {
      writer.integer(RequestKind.txn).integer(2); // the field of the branch `success`
      writeRange(...span, options);
      writer.integer(0);
    }),
  put: (key: Data, value: Data, lease?: string) => request(false, () => writePut(key, value, lease)),
  putWithTtl: (key: Data, value: Data, ttl: number, lease: string) =>
    request(false, () => withLeases(new Map([[ttl, lease]]), () => writePut(key, value, lease))),
  delete: (span: Span) => request(false, () => writeDelete(span)),
  txn(txn: Transaction, leases?: TtlLeases): Call {
    writer.begin(CallKind.request);
    const canWrite = withLeases(leases, () => writeTxn(txn, 0));
    return { bytes: writer.finish(), isRepeatable: !canWrite };
  },
  compact: (revision: number) =>
    simpleRequest(false, RequestKind.compact, checkInteger("revision", revision, 1)),
  grant: (ttl: number) => simpleRequest(false, RequestKind.grant, 0, checkInteger("ttl", ttl, 1)),
  revoke: (id: string) => simpleRequest(false, RequestKind.revoke, BigInt(id)),
  keepAlive: (id: string) => simpleRequest(true, RequestKind.keepAlive, BigInt(id)),
  timeToLive: (id: string) => simpleRequest(true, RequestKind.timeToLive, BigInt(id), 1),
  leases: () => simpleRequest(true, RequestKind.leases),
  status: (): Call => ({ bytes: Uint8Array.of(CallKind.status), isRepeatable: true }),
  reclaim: (): Call => ({ bytes: Uint8Array.of(CallKind.reclaim), isRepeatable: false }),
  export: (): Call => ({ bytes: Uint8Array.of(CallKind.export), isRepeatable: true }),
  hold(reader: number, revision: number | undefined): Call {
    writer.begin(CallKind.hold).integer(reader).integer(optionalInteger("revision", revision));
    return { bytes: writer.finish(), isRepeatable: true };
  },
  release: (reader: number): Call => ({
    bytes: writer.begin(CallKind.release).integer(reader).finish(),
    isRepeatable: true,
  }),
  import(data: Uint8Array | ArrayBuffer, mode: (typeof IMPORT_MODES)[number]): Call {
    const isBuffer = Object.prototype.toString.call(data) === "[object ArrayBuffer]"; // of any realm
    const snapshot = isBuffer ? new Uint8Array(data) : data;
    if (!isBytes(snapshot))
      throw invalidArgument("snapshot", "a Uint8Array, an ArrayBuffer, or a Blob", snapshot);
    // A snapshot is larger than the writer's buffer may become.
    writer.begin(CallKind.import).integer(IMPORT_MODES.indexOf(mode));
    const header = writer.integer(snapshot.length).finish();
    const bytes = new Uint8Array(header.length + snapshot.length);
    bytes.set(header);
    bytes.set(snapshot, header.length);
    return { bytes, isRepeatable: false };
  },
  watch([key, end]: Span, from: number, previous: boolean): Uint8Array {
    writer.begin(CallKind.watch).data(key).data(end).integer(from).integer(Number(previous));
    return writer.integer(0).integer(0).finish();
  },
};

/** Encodes what wasm/node/options.go decodes. */
export function encodeOptions(o: NodeOptions): Uint8Array {
  const dir = utf8.encode(o.dir);
  const fields = [o.noSync, o.allowUnlocked, o.quota, o.history, o.keepAll, o.recent, o.freesLocks];
  writer.begin().data(dir);
  for (const field of fields) writer.integer(Number(field));
  return writer.finish();
}
