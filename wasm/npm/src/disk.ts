// Decodes the module's file operations. server/hostdisk documents the encoding, and files.Disk what they must do.

/** Carries out a batch of operations, which is only valid during the call. Two batches can be in progress at once. */
export type Disk = (operations: Uint8Array) => Uint8Array | Promise<Uint8Array>;

/** The result of an operation, which is a promise only if it has to wait. */
export type Soon<T> = T | Promise<T>;

/** The file to which the node writes a snapshot, as in SaveSnapshot in server/internal/files. */
export const SNAPSHOT_IN_PROGRESS = "/snapshot/own.part";

export interface Traits {
  inBrowser: boolean;
  keepsOpenFiles: boolean;
  hasBallast: boolean;
}

export interface Info {
  size: number;
  /** The type and the permissions, as in POSIX. */
  mode: number;
  dev: number;
  ino: number;
  /** Where a symbolic link leads. */
  target?: string | undefined;
}

const PURPOSES = ["read", "write", "create"] as const;

/** To create a file also means to empty one that exists. */
export type Purpose = (typeof PURPOSES)[number];

/** A host's files. The module chooses the number of each file that it opens. */
export interface Files {
  traits(): Soon<Traits>;
  lock(file: number, path: string): Soon<void>;
  stat(path: string, followsLink: boolean): Soon<Info>;
  list(path: string): Soon<string[]>;
  open(file: number, path: string, purpose: Purpose): Soon<void>;
  size(file: number): number;
  read(file: number, buffer: Uint8Array, at: number): number;
  /** `data` is only valid until this returns. */
  write(file: number, data: Uint8Array, at: number): Soon<void>;
  truncate(file: number, size: number): Soon<void>;
  /** Is like truncate, but never fails. */
  allocate(file: number, size: number): Soon<void>;
  sync(file: number): Soon<void>;
  /** Does nothing if the file isn't open. */
  close(file: number): void;
  mkdir(path: string, mode: number): Soon<void>;
  rename(from: string, to: string): Soon<void>;
  remove(path: string): Soon<void>;
  /** Returns Infinity if the free space is unknown. */
  free(path: string): Soon<number>;
  sleep(milliseconds: number): Promise<void>;
  /** Translates what another method has thrown. */
  explain(error: unknown): FileError;

  // A browser needs none of these.
  require?(path: string, dev: number, ino: number): void;
  symlink?(target: string, path: string): void;
  chmod?(path: string, mode: number): void;
  syncDir?(path: string): Soon<void>;
  reserve?(path: string, size: number): Soon<void>;
}

/** A failure as the module gets it. The code is the name of an errno, or "locked", "unlockable", or "gone". */
export class FileError extends Error {
  readonly code: string;

  constructor(code: string, reason = code) {
    super(reason);
    this.code = code;
  }
}

interface Operation {
  file: number;
  a: number;
  b: number;
  path: string;
  data: Uint8Array;
}

const HEADER_BYTES = 29;
const WRITTEN_BALLAST = 2;
const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

/** Each function returns the answer for a batch that ends with its operation, unless that has no value. */
const OPERATIONS = Object.entries<(files: Files, o: Operation) => unknown>({
  traits: (files) =>
    andThen(files.traits(), (t) =>
      answer([+t.inBrowser, +t.keepsOpenFiles, t.hasBallast ? WRITTEN_BALLAST : 0]),
    ),
  lock: (files, o) => files.lock(o.file, o.path),
  stat: (files, o) =>
    andThen(files.stat(o.path, o.a !== 0), (s) => answer([s.size, s.mode, s.dev, s.ino], s.target)),
  list: (files, o) => andThen(files.list(o.path), (names) => answer([], names.join("/"))),
  open: (files, o) => files.open(o.file, o.path, PURPOSES[o.a] as Purpose),
  read: (files, o) => read(files, o.file, o.a, o.b),
  write: (files, o) => files.write(o.file, o.data, o.a),
  truncate: (files, o) => files.truncate(o.file, o.a),
  allocate: (files, o) => files.allocate(o.file, o.a),
  sync: (files, o) => files.sync(o.file),
  close: (files, o) => files.close(o.file),
  require: (files, o) => files.require?.(o.path, o.a, o.b),
  mkdir: (files, o) => files.mkdir(o.path, o.a),
  rename: (files, o) => files.rename(o.path, decoder.decode(o.data)),
  remove: (files, o) => files.remove(o.path),
  symlink: (files, o) => files.symlink?.(decoder.decode(o.data), o.path),
  chmod: (files, o) => files.chmod?.(o.path, o.a),
  syncDir: (files, o) => files.syncDir?.(o.path),
  free: (files, o) => andThen(files.free(o.path), (bytes) => answer([bytes])),
  reserve: (files, o) => files.reserve?.(o.path, o.a),
  sleep: (files, o) => files.sleep(o.a),
});

/** Returns the disk that carries out operations on `files`. It only returns a promise if one of them does. */
export function diskOf(files: Files): Disk {
  return (operations) => run(files, operations, undefined);
}

/** Runs a batch, or the rest of one whose answer so far is `result`. */
function run(files: Files, batch: Uint8Array, result: Uint8Array | undefined): Soon<Uint8Array> {
  const view = new DataView(batch.buffer, batch.byteOffset, batch.length);
  for (let at = 0; at < batch.length;) {
    const [name, call] = OPERATIONS[view.getUint8(at)] as (typeof OPERATIONS)[number];
    const pathEnd = at + HEADER_BYTES + view.getUint32(at + 21, true);
    const end = pathEnd + view.getUint32(at + 25, true);
    const operation = {
      file: view.getUint32(at + 1, true),
      a: view.getFloat64(at + 5, true),
      b: view.getFloat64(at + 13, true),
      path: pathEnd > at + HEADER_BYTES ? decoder.decode(batch.subarray(at + HEADER_BYTES, pathEnd)) : "",
      data: batch.subarray(pathEnd, end),
    };
    at = end;

    const hasFailed = result?.at(-1) === 1;
    if (hasFailed && name !== "close") continue;
    try {
      const value = call(files, operation) as Soon<Uint8Array | undefined>;
      if (isPromise(value)) {
        const rest = new Uint8Array(batch.subarray(end));
        return value.then(
          (value) => run(files, rest, value ?? result),
          (error) => run(files, rest, failure(files.explain(error), name, operation.path)),
        );
      }
      result = value ?? result;
    } catch (error) {
      if (!hasFailed) result = failure(files.explain(error), name, operation.path);
    }
  }
  return result ?? new Uint8Array(1);
}

function read(files: Files, file: number, at: number, maxLength: number): Uint8Array {
  const length = Math.max(0, Math.min(maxLength, files.size(file) - at));
  const bytes = new Uint8Array(length + 1);
  for (let done = 0; done < length;) {
    const n = files.read(file, bytes.subarray(done, length), at + done);
    if (n === 0) return bytes.subarray(0, done + 1);
    done += n;
  }
  return bytes;
}

const scratch = new DataView(new ArrayBuffer(8));

function answer(numbers: number[], text = ""): Uint8Array {
  const tail = text === "" ? [] : encoder.encode(text);
  const bytes = new Uint8Array(8 * numbers.length + tail.length + 1);
  // A DataView of `bytes` would make V8 allocate them outside its heap, which is slower.
  for (const [i, number] of numbers.entries()) {
    scratch.setFloat64(0, number, true);
    for (let j = 0; j < 8; j++) bytes[8 * i + j] = scratch.getUint8(j);
  }
  bytes.set(tail, 8 * numbers.length);
  return bytes;
}

function failure(error: FileError, name: string, path: string): Uint8Array {
  return encoder.encode(`${error.code}\0${name}\0${path}\0${error.message}\x01`);
}

/** Under Jest, the promises of Node's own modules are no instances of the global Promise. */
function isPromise<T>(value: Soon<T>): value is Promise<T> {
  return typeof (value as Promise<T> | undefined)?.then === "function";
}

/** Is like `Promise.then`, but passes on a plain value at once. */
export function andThen<T, U>(value: Soon<T>, next: (value: T) => Soon<U>): Soon<U> {
  return isPromise(value) ? value.then(next) : next(value);
}
