import { fileHandle, isQuotaError, openAccess, whenClosed } from "./handles.ts";

// Chromium rounds the space of an open file up to a power of two, so one file of the whole size could not
// shrink or grow in steps.
const BLOCK_BYTES = 4 << 20;

// The node may have accepted 9.5 MB of writes before it sees that space is short, and it needs 2 MB more to
// delete.
const MAX_BLOCKS = 4;

/** How often an incomplete reserve tries to grow, in case the origin's other data has shrunk. */
const REFILL_INTERVAL_MS = 1000;

/**
 * Space of the origin's quota that the store holds in files without content.
 *
 * A failed write stops the node, and starting it writes too. So the node refuses requests before the disk is
 * full, for which it must know the free space. Browsers don't tell: Chromium's `navigator.storage.estimate()`
 * always reports 10 GB more than is used. Instead, a write that exceeds the quota deletes a block of the
 * reserve and succeeds, and the node is told that the remaining blocks are the free space.
 */
export class Reserve {
  readonly #directory: FileSystemDirectoryHandle;
  readonly #blocks = new Set<string>();
  /** Changes run one after another, so that a refill can't take the space that was released for a write. */
  #lastChange: Promise<unknown> = Promise.resolve();
  #nextRefill = 0;

  private constructor(directory: FileSystemDirectoryHandle) {
    this.#directory = directory;
  }

  /** Finds the blocks in a directory, and adds as many of the missing ones as fit. */
  static async open(directory: FileSystemDirectoryHandle): Promise<Reserve> {
    const reserve = new Reserve(directory);
    for await (const child of directory.values()) {
      const isBlock = child.kind === "file" && child.name.startsWith("reserve-");
      if (isBlock && (await child.getFile()).size === BLOCK_BYTES) reserve.#blocks.add(child.name);
    }
    await reserve.refill();
    return reserve;
  }

  /** Returns the bytes that can be written, or Infinity if the quota has not been reached. */
  freeBytes(): number {
    if (this.#blocks.size === MAX_BLOCKS) return Infinity;
    if (performance.now() >= this.#nextRefill) void this.refill();
    return this.#blocks.size * BLOCK_BYTES;
  }

  /** Runs an operation that has exceeded the quota again, and releases blocks until it succeeds. */
  retry<T>(operation: () => T | Promise<T>): Promise<T> {
    return this.#change(async () => {
      for (;;) {
        try {
          return await operation();
        } catch (error) {
          const [block] = this.#blocks;
          if (!isQuotaError(error) || block === undefined) throw error;
          this.#blocks.delete(block);
          await whenClosed(() => this.#directory.removeEntry(block));
        }
      }
    });
  }

  /** Adds as many of the missing blocks as fit. It never fails. */
  refill(): Promise<unknown> {
    this.#nextRefill = performance.now() + REFILL_INTERVAL_MS;
    return this.#change(() => {
      const names = Array.from({ length: MAX_BLOCKS }, (_, i) => `reserve-${i}`);
      return Promise.allSettled(
        names.filter((name) => !this.#blocks.has(name)).map((name) => this.#add(name)),
      );
    });
  }

  async #add(name: string): Promise<void> {
    const file = await openAccess(await fileHandle(this.#directory, name));
    try {
      file.truncate(BLOCK_BYTES);
      this.#blocks.add(name);
    } finally {
      file.close();
    }
  }

  #change<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => {}); // its caller handles the error
    return result;
  }
}
