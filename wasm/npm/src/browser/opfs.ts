// The module's file operations on the origin private file system.
import { type Deferred, deferred } from "../deferred.ts";
import {
  andThen,
  diskOf,
  FileError,
  type Files,
  type Purpose,
  SNAPSHOT_IN_PROGRESS,
  type Soon,
} from "../disk.ts";
import { errorName, isQuotaError, mayLackSpace } from "./errors.ts";
import {
  type AccessHandle,
  DATA_DIRECTORY,
  type FileHandle,
  fileHandle,
  openAccess,
  whenClosed,
} from "./handles.ts";
import { Reserve } from "./reserve.ts";

// An entry has no handle if it was created after `OriginFiles` began to discard changes.
interface Directory {
  kind: "directory";
  handle: FileSystemDirectoryHandle | undefined;
  entries: Map<string, Entry>;
}

interface File {
  kind: "file";
  handle: FileHandle | undefined;
  /** A file can have only one access handle, so its descriptors share it. */
  access?: Promise<AccessHandle> | undefined;
  numDescriptors: number;
}

type Entry = Directory | File;

interface Descriptor {
  entry: File;
  access: AccessHandle;
}

interface OpenSnapshot {
  file: number;
  closed: Deferred<void>;
}

interface Hooks {
  /** Is called when space appears while changes are being discarded. Only a new node can write again. */
  onSpace(): void;
}

/**
 * The files under one directory, which nobody else may change. Each call of OPFS that involves a name is a
 * round trip to another process, so the names are read once and then kept in memory.
 *
 * If even the reserve can't make space for the few writes of a start, all changes from then on are discarded, which
 * leaves the files as after a crash. The node is told that nothing is free, so it serves reads and refuses all writes.
 */
class OriginFiles implements Files {
  #root: Directory;
  /** Is pending while `#root` is read again. */
  #reading: Promise<unknown> | undefined;
  readonly #reserve: Reserve;
  readonly #hooks: Hooks;
  readonly #descriptors = new Map<number, Descriptor>();
  #snapshot: OpenSnapshot | undefined;
  #state: "starting" | "serving" | "discarding" = "starting";

  constructor(root: Directory, reserve: Reserve, hooks: Hooks) {
    this.#hooks = hooks;
    this.#root = root;
    this.#reserve = reserve;
  }

  /** Must be called before another node opens the store, once the previous one has closed it. */
  beginStart(): void {
    if (this.#state === "discarding") {
      this.#reading = readTree(this.#root.handle as FileSystemDirectoryHandle).then((root) => {
        this.#root = root;
      });
    }
    this.#state = "starting";
  }

  /** Must be called before the node gets requests. From then on a lack of space is an error. */
  endStart(): void {
    if (this.#state === "starting") this.#state = "serving";
    this.#reserve.fillSoon();
  }

  /** Returns the bytes in the data directory. */
  async storeSize(): Promise<number> {
    await this.#reading;
    const data = this.#root.entries.get(DATA_DIRECTORY);
    return data ? sizeOf(data) : 0;
  }

  /** This is a node's first operation. */
  traits() {
    return andThen(this.#reading, () => ({ inBrowser: true, keepsOpenFiles: true, hasBallast: false }));
  }

  /** The worker holds the lock. */
  lock(): void {}

  free(): Soon<number> {
    return andThen(this.#reserve.freeBytes(), (bytes) => {
      if (this.#state !== "discarding") return bytes;
      if (bytes > 0) this.#hooks.onSpace();
      return 0;
    });
  }

  async open(file: number, path: string, purpose: Purpose): Promise<void> {
    const entry = purpose === "create" ? await this.#create(path) : this.#find(path);
    if (entry.kind === "directory") throw new FileError("EISDIR");
    const access = await acquire(entry, this.#reserve);
    this.#descriptors.set(file, { entry, access });
    if (path.endsWith(SNAPSHOT_IN_PROGRESS)) this.#snapshot = { file, closed: deferred() };

    try {
      if (purpose === "create" && access.getSize() > 0) await this.truncate(file, 0);
    } catch (error) {
      this.close(file);
      throw error;
    }
  }

  close(file: number): void {
    const descriptor = this.#descriptors.get(file);
    this.#descriptors.delete(file);
    if (this.#snapshot?.file === file) {
      this.#snapshot.closed.resolve();
      this.#snapshot = undefined;
    }

    if (descriptor && --descriptor.entry.numDescriptors === 0) {
      descriptor.entry.access = undefined;
      descriptor.access.close();
    }
  }

  size(file: number): number {
    return this.#access(file).getSize();
  }

  read(file: number, buffer: Uint8Array, at: number): number {
    return this.#access(file).read(buffer, { at });
  }

  write(file: number, data: Uint8Array, at: number): Soon<void> {
    let bytes = data;
    this.#reserve.noteWrite(data.length);
    const retried = this.#change(file, () => {
      // Firefox reports a full quota as a short write.
      if (this.#access(file).write(bytes, { at }) !== bytes.length) {
        throw new DOMException("short write", "QuotaExceededError");
      }
    });
    if (retried) bytes = data.slice();
    return retried;
  }

  sync(file: number): void {
    this.#access(file).flush();
  }

  truncate(file: number, size: number) {
    return this.#change(file, () => this.#access(file).truncate(size));
  }

  allocate(file: number, size: number): Soon<void> {
    try {
      return this.truncate(file, size)?.catch(() => {});
    } catch {
      // Flushes are just slower.
    }
  }

  stat(path: string) {
    const entry = this.#find(path);
    if (entry.kind === "directory") return { size: 0, mode: 0o40700, dev: 0, ino: 0 };
    return sizeOf(entry).then((size) => ({ size, mode: 0o100600, dev: 0, ino: 0 }));
  }

  list(path: string): string[] {
    return [...asDirectory(this.#find(path)).entries.keys()];
  }

  async mkdir(path: string): Promise<void> {
    const [parent, name] = this.#locate(path);
    if (parent.entries.has(name)) throw new FileError("EEXIST");
    const handle = await this.#changeNames(() => parent.handle?.getDirectoryHandle(name, { create: true }));
    parent.entries.set(name, { kind: "directory", handle, entries: new Map() });
  }

  /** Renames a file, and replaces any that has the new name. Neither may be open. */
  async rename(from: string, to: string): Promise<void> {
    const entry = this.#find(from);
    if (entry.kind === "directory") throw new FileError("EISDIR");
    const [oldParent, oldName] = this.#locate(from);
    const [parent, name] = this.#locate(to);
    await this.#changeNames(() =>
      whenClosed(async () => parent.handle && entry.handle?.move(parent.handle, name)),
    );
    oldParent.entries.delete(oldName);
    parent.entries.set(name, entry);
  }

  /** Removes an empty directory or a file, which may not be open. */
  async remove(path: string): Promise<void> {
    const entry = this.#find(path);
    if (entry.kind === "directory" && entry.entries.size > 0) throw new FileError("ENOTEMPTY");
    if (entry.kind === "file" && entry.access) throw new FileError("EBUSY");

    const [parent, name] = this.#locate(path);
    await this.#changeNames(() => whenClosed(async () => parent.handle?.removeEntry(name)));
    parent.entries.delete(name);
    if (entry.kind === "file") await this.#reserve.refill();
  }

  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, milliseconds));
  }

  explain(error: unknown): FileError {
    if (error instanceof FileError) return error;
    if (isQuotaError(error)) return new FileError("ENOSPC");
    return new FileError(errorName(error) === "NotFoundError" ? "ENOENT" : "EIO", String(error));
  }

  async #create(path: string): Promise<Entry> {
    const [parent, name] = this.#locate(path);
    let entry = parent.entries.get(name);
    if (!entry) {
      const handle = await this.#changeNames(() => parent.handle && fileHandle(parent.handle, name));
      entry = { kind: "file", handle, numDescriptors: 0 };
      parent.entries.set(name, entry);
    }
    return entry;
  }

  /** Changes a file, with space from the reserve if necessary. It returns undefined if there's nothing to wait for. */
  #change(file: number, operation: () => void): Promise<void> | undefined {
    if (this.#state === "discarding") return undefined;
    try {
      operation();
      return undefined;
    } catch (error) {
      if (!mayLackSpace(error)) throw error;
      return this.#withReserve(operation, file);
    }
  }

  /** Creates, renames, or removes an entry. The result is undefined if the change is discarded. */
  async #changeNames<T>(operation: () => Promise<T> | undefined): Promise<T | undefined> {
    if (this.#state === "discarding") return undefined;
    return this.#withReserve(() => {
      this.#reserve.checkDisk();
      return operation();
    });
  }

  /**
   * Runs an operation with space from the reserve. `file` is the one that it changes, if any.
   *
   * The node stops a snapshot before it takes the log's space. But Chromium doubles the space of an open file as it
   * grows, so one small write to a snapshot can use up the whole reserve. Closing the file returns the excess, so other
   * operations wait for that instead of failing.
   */
  async #withReserve<T>(operation: () => T | Promise<T>, file?: number): Promise<T | undefined> {
    let snapshot: OpenSnapshot | undefined;
    try {
      return await this.#reserve.retry(() => {
        snapshot = this.#snapshot; // it might be closed by the time the error arrives below
        return operation();
      });
    } catch (error) {
      if (isQuotaError(error) && snapshot && snapshot.file !== file) {
        await snapshot.closed.promise;
        return this.#withReserve(operation, file);
      }

      if (!isQuotaError(error) || this.#state === "serving") throw error;
      this.#state = "discarding";
      return undefined;
    }
  }

  #find(path: string): Entry {
    let entry: Entry | undefined = this.#root;
    for (const name of path.split("/")) {
      if (name !== "") entry = asDirectory(entry).entries.get(name);
      if (!entry) throw new FileError("ENOENT");
    }
    return entry;
  }

  /** Returns the directory that contains a path, and the name in it. */
  #locate(path: string): [Directory, string] {
    const start = path.lastIndexOf("/") + 1;
    return [asDirectory(this.#find(path.slice(0, start))), path.slice(start)];
  }

  #access(file: number): AccessHandle {
    const descriptor = this.#descriptors.get(file);
    if (!descriptor) throw new FileError("EIO", "the file is closed");
    return descriptor.access;
  }
}

function asDirectory(entry: Entry): Directory {
  if (entry.kind !== "directory") throw new FileError("ENOTDIR");
  return entry;
}

const emptyFile: AccessHandle = {
  read: () => 0,
  write: () => 0,
  getSize: () => 0,
  truncate() {},
  flush() {},
  close() {},
};

/** Returns the access handle of a file for a new descriptor. */
async function acquire(file: File, reserve: Reserve): Promise<AccessHandle> {
  file.numDescriptors++;
  const open = () => whenClosed(async () => (file.handle ? openAccess(file.handle) : emptyFile));
  // Chromium has to write its index of file names even to open an existing file.
  file.access ??= open().catch((error) =>
    mayLackSpace(error) ? reserve.retry(open) : Promise.reject(error),
  );
  try {
    return await file.access;
  } catch (error) {
    file.numDescriptors--;
    file.access = undefined;
    throw error;
  }
}

async function sizeOf(entry: Entry): Promise<number> {
  if (entry.kind === "directory") {
    const sizes = await Promise.all([...entry.entries.values()].map(sizeOf));
    return sizes.reduce((sum, size) => sum + size, 0);
  }
  return entry.access ? (await entry.access).getSize() : ((await entry.handle?.getFile())?.size ?? 0);
}

async function readTree(handle: FileSystemDirectoryHandle): Promise<Directory> {
  const entries = new Map<string, Entry>();
  const subtrees: Promise<unknown>[] = [];
  for await (const child of handle.values()) {
    if (child.kind === "file")
      entries.set(child.name, { kind: "file", handle: child as FileHandle, numDescriptors: 0 });
    else subtrees.push(readTree(child).then((tree) => entries.set(child.name, tree)));
  }
  await Promise.all(subtrees);
  return { kind: "directory", handle, entries };
}

/** Opens the files in a directory. `lock` is the open file that locks it. */
export async function openFiles(root: FileSystemDirectoryHandle, lock: AccessHandle, hooks: Hooks) {
  const tree = await readTree(root);
  const reserve = new Reserve(root, lock);
  // The start of an existing store might need the reserve.
  if (tree.entries.has(DATA_DIRECTORY)) await reserve.refill();
  else reserve.postpone();
  return new OriginFiles(tree, reserve, hooks);
}

/** Is like `openFiles`, but returns the disk for a module, on which the data directory is /data. */
export async function openFileSystem(root: FileSystemDirectoryHandle, lock: AccessHandle, hooks: Hooks) {
  const files = await openFiles(root, lock, hooks);
  return {
    disk: diskOf(files),
    beginStart: () => files.beginStart(),
    endStart: () => files.endStart(),
    size: () => files.storeSize(),
  };
}
