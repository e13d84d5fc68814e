import type { Soon } from "../disk.ts";
import { mayLackSpace } from "./errors.ts";
import { type AccessHandle, fileHandle, openAccess, whenClosed } from "./handles.ts";

// Chromium rounds the space of an open file up to a power of two, so one file of the whole size could not
// shrink or grow in steps.
const BLOCK_BYTES = 4 << 20;

// The node may have accepted 9.5 MB of writes before it sees that space is short, and it needs 2 MB more to
// delete.
const MAX_BLOCKS = 4;

/** A block repeats this many random bytes, which is more than Btrfs and ZFS compress at once by default. */
const NOISE_BYTES = 256 << 10;

/** The limit of `crypto.getRandomValues`. */
const MAX_RANDOM_BYTES = 64 << 10;

/** Enough for Chromium to reopen its index. With PROBE_BYTES, it fits in the 1 MiB of quota that any open file takes. */
const SPARE_BYTES = 512 << 10;

/** An update of Chromium's index takes a few hundred bytes, but it may need a new block of the disk. */
const PROBE_BYTES = 16 << 10;

/** How often an incomplete reserve tries to grow, in case the origin's other data has shrunk. */
const REFILL_INTERVAL_MS = 1000;

/** A new store gets its reserve this long after its start, or after this many bytes, so that its first writes don't wait. */
const FIRST_FILL_MS = 100;
const FIRST_FILL_BYTES = 64 << 10;

/**
 * Space that the store sets aside, both on the disk and in the origin's quota.
 *
 * To keep room for deletions, the node refuses puts before the disk is full, for which it must know the free space.
 * Browsers don't tell: Chromium's `navigator.storage.estimate()` always reports 10 GB more than is used. Instead, a
 * write that lacks space empties a block of the reserve and succeeds, and the node is told that the remaining blocks
 * are the free space.
 *
 * Chromium keeps an index of file names. If the disk has no room for an update, the browser either crashes or stops
 * using the index, and a file that is closed in that state stays locked until a restart. The reserve therefore never
 * deletes or recreates its files, and it frees a block as soon as it finds the index broken.
 */
export class Reserve {
  readonly #directory: FileSystemDirectoryHandle;
  /**
   * An open file whose space we can free even while the index is broken and no block can be opened. Keeping the blocks
   * open instead would be slow: after the site's data is cleared, each open file stalls Chromium's storage for 3 seconds.
   */
  readonly #spare: AccessHandle;
  /** The names of the blocks that are filled. */
  readonly #blocks = new Set<string>();
  /** Changes run one after another, so that a refill can't take the space that was released for a write. */
  #lastChange: Promise<unknown> = Promise.resolve();
  #nextRefill = 0;
  /** The first call of `refill`, and whether the blocks have been counted. */
  #firstFill: Promise<unknown> | undefined;
  #isMeasured = false;
  #bytesWritten = 0;

  /** Returns a reserve that is empty until `refill` has found or filled its blocks. It overwrites `spare`. */
  constructor(directory: FileSystemDirectoryHandle, spare: AccessHandle) {
    this.#directory = directory;
    this.#spare = spare;
  }

  /** Lets a new store start before its reserve is filled, unless the quota has no room for all of it. */
  postpone(): void {
    void this.#change(async () => {
      const file = await this.#openBlock("reserve-0");
      const hasRoom = file !== undefined && resize(file, MAX_BLOCKS * BLOCK_BYTES);
      if (file) resize(file, 0);
      file?.close();
      if (!hasRoom) await this.#addBlocks();
    });
  }

  /** Fills a postponed reserve in a moment. */
  fillSoon(): void {
    setTimeout(() => this.#firstFill ?? this.refill(), FIRST_FILL_MS);
  }

  noteWrite(bytes: number): void {
    this.#bytesWritten += bytes;
  }

  /** Returns the bytes that can be written, or Infinity if space has not run short. */
  freeBytes(): Soon<number> {
    if (!this.#isMeasured) {
      if (!this.#firstFill && this.#bytesWritten < FIRST_FILL_BYTES) return Infinity;
      return (this.#firstFill ?? this.refill()).then(() => this.freeBytes());
    }

    if (performance.now() >= this.#nextRefill) {
      this.retry(() => this.#directory.keys().next()).catch(() => {}); // this checks Chromium's index
      void this.refill();
    }
    return this.#blocks.size === MAX_BLOCKS ? Infinity : this.#blocks.size * BLOCK_BYTES;
  }

  /** Throws if the disk is too full for Chromium's index. Call it before creating, renaming, or removing a file. */
  checkDisk(): void {
    const size = this.#spare.getSize();
    try {
      this.#spare.truncate(size + PROBE_BYTES);
    } catch {
      return; // only the quota is full, which doesn't harm the index
    }

    try {
      if (this.#spare.write(new Uint8Array(PROBE_BYTES), { at: size }) !== PROBE_BYTES)
        throw new DOMException("short write", "QuotaExceededError");
    } finally {
      this.#spare.truncate(size);
    }
  }

  /** Runs an operation between refills. While it fails for lack of space, this releases a block and runs it again. */
  retry<T>(operation: () => T | Promise<T>): Promise<T> {
    return this.#change(async () => {
      for (;;) {
        try {
          return await operation();
        } catch (error) {
          const [name] = this.#blocks;
          if (!mayLackSpace(error) || name === undefined) throw error;
          this.#blocks.delete(name);
          resize(this.#spare, 0);
          const block = await this.#openBlock(name);
          if (block) resize(block, 0);
          block?.close();
        }
      }
    });
  }

  /** Adds as many of the missing blocks as fit. It never fails. */
  refill(): Promise<unknown> {
    this.#nextRefill = performance.now() + REFILL_INTERVAL_MS;
    const filled = this.#change(() => this.#addBlocks());
    this.#firstFill ??= filled;
    return filled;
  }

  async #addBlocks(): Promise<void> {
    if (this.#blocks.size === MAX_BLOCKS) return;
    const names = Array.from({ length: MAX_BLOCKS }, (_, i) => `reserve-${i}`);
    const missing = names.filter((name) => !this.#blocks.has(name));

    // Filling a block might use up the disk for a moment, so the browser must be done creating files by then.
    const files = await Promise.all(missing.map((name) => this.#openBlock(name)));
    fill(this.#spare, SPARE_BYTES);
    for (const [i, file] of files.entries()) {
      if (file && fill(file, BLOCK_BYTES)) this.#blocks.add(missing[i] as string);
      file?.close();
    }
    this.#isMeasured = true;
  }

  #openBlock(name: string): Promise<AccessHandle | undefined> {
    const open = async () => openAccess(await fileHandle(this.#directory, name));
    return whenClosed(open).catch(() => undefined);
  }

  #change<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => {}); // its caller handles the error
    return result;
  }
}

/**
 * Makes a file take up `size` bytes, or else leaves it empty and returns false. Extending a file only uses quota, and a
 * file system might compress a pattern, so the file is filled with random bytes. The last one is nonzero once it's complete.
 */
function fill(file: AccessHandle, size: number): boolean {
  try {
    const last = new Uint8Array(1);
    file.read(last, { at: size - 1 });
    if (last[0] !== 0 && file.getSize() === size) return true;

    file.truncate(size); // this fails cheaply if the quota is full
    const noise = new Uint8Array(NOISE_BYTES);
    for (let at = 0; at < NOISE_BYTES; at += MAX_RANDOM_BYTES) {
      crypto.getRandomValues(noise.subarray(at, at + MAX_RANDOM_BYTES));
    }
    noise[NOISE_BYTES - 1] = 1;
    let at = 0;
    while (at < size && file.write(noise, { at }) === NOISE_BYTES) at += NOISE_BYTES;
    if (at === size) return true;
  } catch {
    // There's no room, which Firefox reports as a short write instead.
  }
  resize(file, 0);
  return false;
}

/** Reports whether it could change the size of a file. Space that stays in use will be discovered by the next write. */
function resize(file: AccessHandle, size: number): boolean {
  try {
    file.truncate(size);
    return true;
  } catch {
    return false;
  }
}
