import fs from "node:fs";
import timers from "node:timers";
import { type Disk, diskOf, FileError, type Files, type Purpose, type Soon } from "../disk.ts";
import { NoSpaceError, UnavailableError } from "../errors.ts";
import { unfaked } from "../unfaked.ts";
import { toFileError } from "./file-errors.ts";
import { lockFile } from "./lock.ts";

const setTimeout = unfaked(timers, "setTimeout");
const setImmediate = unfaked(timers, "setImmediate");

/** The event loop gets a turn after this many bytes were written without one, as they are for a snapshot. */
const MAX_BYTES_PER_TURN = 256 << 10;

const FILE_MODE = 0o600;
const { O_CREAT, O_RDONLY, O_TRUNC, O_WRONLY } = fs.constants;
const OPEN_FLAGS = { read: O_RDONLY, write: O_WRONLY, create: O_WRONLY | O_CREAT | O_TRUNC };

const onWindows = process.platform === "win32";

/** Runs a function of `fs` on Node's thread pool. */
function inPool(start: (done: fs.NoParamCallback) => void): Promise<void> {
  return new Promise((resolve, reject) => start((error) => (error ? reject(error) : resolve())));
}

/** Calls that reach only the page cache are synchronous, because a trip to the thread pool costs more than they do. */
class NodeFiles implements Files {
  hasLackedSpace = false;
  readonly #descriptors = new Map<number, number>();
  #isClosed = false;
  #bytesThisTurn = 0;

  traits() {
    return { inBrowser: false, keepsOpenFiles: onWindows, hasBallast: true };
  }

  lock(file: number, path: string): void {
    this.#descriptors.set(file, lockFile(path));
  }

  stat(path: string, followsLink: boolean) {
    const stats = followsLink ? fs.statSync(path) : fs.lstatSync(path);
    return { ...stats, target: stats.isSymbolicLink() ? fs.readlinkSync(path) : undefined };
  }

  require(path: string, dev: number, ino: number): void {
    let stats: fs.Stats | undefined;
    try {
      stats = fs.statSync(path, { throwIfNoEntry: false });
    } catch {
      return; // other errors don't show that the file is gone
    }
    const isKnown = dev !== 0 || ino !== 0;
    if (!stats || (isKnown && (stats.dev !== dev || stats.ino !== ino))) throw new FileError("gone");
  }

  list(path: string) {
    return fs.readdirSync(path);
  }

  open(file: number, path: string, purpose: Purpose): void {
    // Once the lock is released, the rest of a batch must not create or truncate a file.
    if (this.#isClosed) throw new FileError("EIO", "the store is closed");
    this.#descriptors.set(file, fs.openSync(path, OPEN_FLAGS[purpose], FILE_MODE));
  }

  size(file: number): number {
    return fs.fstatSync(this.#fd(file)).size;
  }

  read(file: number, buffer: Uint8Array, at: number): number {
    return fs.readSync(this.#fd(file), buffer, 0, buffer.length, at);
  }

  write(file: number, data: Uint8Array, at: number): Soon<void> {
    for (let done = 0; done < data.length;) {
      done += fs.writeSync(this.#fd(file), data, done, data.length - done, at + done);
    }

    this.#bytesThisTurn += data.length;
    if (this.#bytesThisTurn < MAX_BYTES_PER_TURN) return;
    this.#bytesThisTurn = 0;
    return new Promise((resolve) => setImmediate(() => resolve()));
  }

  truncate(file: number, size: number): void {
    fs.ftruncateSync(this.#fd(file), size);
  }

  allocate(file: number, size: number): void {
    try {
      this.truncate(file, size);
    } catch {
      // Syncs are just slower.
    }
  }

  sync(file: number) {
    return inPool((done) => fs.fdatasync(this.#fd(file), done));
  }

  close(file: number): void {
    const fd = this.#descriptors.get(file);
    this.#descriptors.delete(file);
    if (fd !== undefined) fs.closeSync(fd);
  }

  mkdir(path: string, mode: number) {
    return inPool((done) => fs.mkdir(path, mode, done));
  }

  rename(from: string, to: string) {
    return inPool((done) => fs.rename(from, to, done));
  }

  remove(path: string) {
    return inPool((done) => (fs.lstatSync(path).isDirectory() ? fs.rmdir : fs.unlink)(path, done));
  }

  symlink(target: string, path: string): void {
    fs.symlinkSync(target, path);
  }

  chmod(path: string, mode: number): void {
    fs.chmodSync(path, mode);
  }

  syncDir(path: string): Soon<void> {
    if (onWindows) return; // which can't sync directories
    const fd = fs.openSync(path, O_RDONLY);
    return inPool((done) => fs.fsync(fd, done)).finally(() => fs.closeSync(fd));
  }

  free(path: string): number {
    try {
      // Blocks are counted in frsize, which a host other than Node might not report. It usually equals bsize.
      const { blocks, bavail, bsize, frsize } = fs.statfsSync(path);
      return blocks === 0 ? Infinity : bavail * (frsize || bsize);
    } catch {
      return Infinity;
    }
  }

  reserve(path: string, size: number): void {
    try {
      const missing = size - (fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0);
      fs.appendFileSync(path, new Uint8Array(missing), { mode: FILE_MODE });
    } catch {
      // The next start depends on the disk having room.
    }
  }

  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => setTimeout(() => resolve(), milliseconds).unref());
  }

  explain(error: unknown): FileError {
    const explained = toFileError(error);
    if (explained.code === "ENOSPC" || explained.code === "EDQUOT") this.hasLackedSpace = true;
    return explained;
  }

  closeAll(): void {
    this.#isClosed = true;
    for (const file of this.#descriptors.keys()) this.close(file);
  }

  #fd(file: number): number {
    const fd = this.#descriptors.get(file);
    if (fd === undefined) throw new FileError("EIO", "the file is closed");
    return fd;
  }
}

/** Returns Node's files for one instance of a module. */
export function nodeFiles(): {
  disk: Disk;
  /** Releases what a crashed module has left open, and so its lock. */
  closeAll(): void;
  /** Returns the error for a node that has failed to start with `error`. */
  explainStart(error: Error): Error;
} {
  const files = new NodeFiles();
  return {
    disk: diskOf(files),
    closeAll: () => files.closeAll(),
    explainStart(error) {
      if (!files.hasLackedSpace || !(error instanceof UnavailableError)) return error;
      return new NoSpaceError(
        `the disk is full: free some space and open the store again (${error.message})`,
      );
    },
  };
}
