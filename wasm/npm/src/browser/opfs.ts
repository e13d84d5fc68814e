// The calls of Node's `fs` that Go's os package makes for a data directory, on the origin private file system.
import { withCallback } from "../callback.ts";
import { type Deferred, deferred } from "../deferred.ts";
import { errorName, isQuotaError, mayLackSpace } from "./errors.ts";
import { type AccessHandle, type FileHandle, fileHandle, openAccess, whenClosed } from "./handles.ts";
import { Reserve } from "./reserve.ts";

const constants = {
  O_WRONLY: 1,
  O_RDWR: 2,
  O_CREAT: 64,
  O_EXCL: 128,
  O_TRUNC: 512,
  O_APPEND: 1024,
  O_DIRECTORY: 65536,
};

/** The file to which the node writes a snapshot, as in SaveSnapshot in server/internal/files. */
export const SNAPSHOT_IN_PROGRESS = "/snapshot/own.part";

// An entry has no handle if it was created after `Files` began to discard changes.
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
  entry: Entry;
  access: AccessHandle | undefined;
  position: number;
  appends: boolean;
}

interface OpenSnapshot {
  fd: number;
  closed: Deferred<void>;
}

interface Hooks {
  /** Is called after a file was flushed. It can return a promise to delay the end of the sync. */
  afterFlush(): Promise<void> | undefined;
  /** Is called when space appears while changes are being discarded. Only a new node can write again. */
  onSpace(): void;
}

/** An error that Go maps to an errno. */
class SystemError extends Error {
  readonly code: string;

  constructor(code: string) {
    super(code);
    this.code = code;
  }
}

/**
 * The files under one directory, which nobody else may change. Each call of OPFS that involves a name is a
 * round trip to another process, so the names are read once and then kept in memory.
 *
 * If even the reserve can't make space for the few writes of a start, all changes from then on are discarded, which
 * leaves the files as after a crash. The node is told that nothing is free, so it serves reads and refuses all writes.
 */
class Files {
  readonly #root: Directory;
  readonly #reserve: Reserve;
  readonly #hooks: Hooks;
  readonly #descriptors = new Map<number, Descriptor>();
  #lastDescriptor = 2;
  #snapshot: OpenSnapshot | undefined;
  #state: "starting" | "serving" | "discarding" = "starting";

  constructor(root: Directory, reserve: Reserve, hooks: Hooks) {
    this.#hooks = hooks;
    this.#root = root;
    this.#reserve = reserve;
  }

  /** Must be called before the node gets requests. From then on a lack of space is an error. */
  endStart(): void {
    if (this.#state === "starting") this.#state = "serving";
  }

  statfs() {
    let bavail = this.#reserve.freeBytes();
    if (this.#state === "discarding") {
      if (bavail > 0) this.#hooks.onSpace();
      bavail = 0;
    }
    return { bsize: 1, blocks: bavail === Infinity ? 0 : Infinity, bavail }; // no blocks mean that it is unknown
  }

  async open(path: string, flags: number): Promise<number> {
    const entry = flags & constants.O_CREAT ? await this.#create(path, flags) : this.#find(path);
    if (entry.kind === "file" && flags & constants.O_DIRECTORY) throw new SystemError("ENOTDIR");
    if (entry.kind === "directory" && flags & (constants.O_WRONLY | constants.O_RDWR)) {
      throw new SystemError("EISDIR");
    }
    const access = entry.kind === "file" ? await acquire(entry, this.#reserve) : undefined;
    const fd = ++this.#lastDescriptor;
    this.#descriptors.set(fd, { entry, access, position: 0, appends: (flags & constants.O_APPEND) !== 0 });
    if (path.endsWith(SNAPSHOT_IN_PROGRESS)) this.#snapshot = { fd, closed: deferred() };

    try {
      if (flags & constants.O_TRUNC && access?.getSize()) await this.ftruncate(fd, 0);
    } catch (error) {
      this.close(fd);
      throw error;
    }
    return fd;
  }

  close(fd: number): void {
    const { entry, access } = this.#descriptor(fd);
    this.#descriptors.delete(fd);
    if (this.#snapshot?.fd === fd) {
      this.#snapshot.closed.resolve();
      this.#snapshot = undefined;
    }

    if (entry.kind === "file" && --entry.numDescriptors === 0) {
      entry.access = undefined;
      access?.close();
    }
  }

  read(fd: number, buffer: Uint8Array, offset: number, length: number, at: number | null): number {
    const descriptor = this.#descriptor(fd);
    const n = this.#access(fd).read(buffer.subarray(offset, offset + length), {
      at: at ?? descriptor.position,
    });
    if (at === null) descriptor.position += n;
    return n;
  }

  write(fd: number, buffer: Uint8Array, offset: number, length: number, at: number | null) {
    const descriptor = this.#descriptor(fd);
    const access = this.#access(fd);
    const start = descriptor.appends ? access.getSize() : (at ?? descriptor.position);
    if (at === null) descriptor.position = start + length;
    const written = this.#change(fd, () => {
      // Firefox reports a full quota as a short write.
      if (access.write(buffer.subarray(offset, offset + length), { at: start }) !== length) {
        throw new DOMException("short write", "QuotaExceededError");
      }
    });
    return written ? written.then(() => length) : length;
  }

  /** Browsers can't sync a directory. */
  fsync(fd: number): Promise<void> | undefined {
    const { access } = this.#descriptor(fd);
    access?.flush();
    return access && this.#hooks.afterFlush();
  }

  ftruncate(fd: number, size: number) {
    return this.#change(fd, () => this.#access(fd).truncate(size));
  }

  async truncate(path: string, size: number): Promise<void> {
    const fd = await this.open(path, constants.O_WRONLY);
    try {
      await this.ftruncate(fd, size);
    } finally {
      this.close(fd);
    }
  }

  fstat(fd: number) {
    const { entry, access } = this.#descriptor(fd);
    return stats(entry, access?.getSize() ?? 0);
  }

  async stat(path: string) {
    const entry = this.#find(path);
    if (entry.kind === "directory") return stats(entry, 0);
    return stats(
      entry,
      entry.access ? (await entry.access).getSize() : ((await entry.handle?.getFile())?.size ?? 0),
    );
  }

  readdir(path: string): string[] {
    return [...asDirectory(this.#find(path)).entries.keys()];
  }

  async mkdir(path: string): Promise<void> {
    const [parent, name] = this.#locate(path);
    if (parent.entries.has(name)) throw new SystemError("EEXIST");
    const handle = await this.#changeNames(() => parent.handle?.getDirectoryHandle(name, { create: true }));
    parent.entries.set(name, { kind: "directory", handle, entries: new Map() });
  }

  /** Renames a file, and replaces any that has the new name. Neither may be open. */
  async rename(from: string, to: string): Promise<void> {
    const entry = this.#find(from);
    if (entry.kind === "directory") throw new SystemError("ENOSYS");
    const [oldParent, oldName] = this.#locate(from);
    const [parent, name] = this.#locate(to);
    await this.#changeNames(() =>
      whenClosed(async () => parent.handle && entry.handle?.move(parent.handle, name)),
    );
    oldParent.entries.delete(oldName);
    parent.entries.set(name, entry);
  }

  /** Removes a file, which may not be open. */
  async unlink(path: string): Promise<void> {
    const entry = this.#find(path);
    if (entry.kind === "directory") throw new SystemError("EISDIR");
    if (entry.access) throw new SystemError("EBUSY");
    await this.#remove(path);
    await this.#reserve.refill();
  }

  async rmdir(path: string): Promise<void> {
    if (asDirectory(this.#find(path)).entries.size > 0) throw new SystemError("ENOTEMPTY");
    await this.#remove(path);
  }

  async #remove(path: string): Promise<void> {
    const [parent, name] = this.#locate(path);
    await this.#changeNames(() => whenClosed(async () => parent.handle?.removeEntry(name)));
    parent.entries.delete(name);
  }

  async #create(path: string, flags: number): Promise<Entry> {
    const [parent, name] = this.#locate(path);
    let entry = parent.entries.get(name);
    if (entry && flags & constants.O_EXCL) throw new SystemError("EEXIST");
    if (!entry) {
      const handle = await this.#changeNames(() => parent.handle && fileHandle(parent.handle, name));
      entry = { kind: "file", handle, numDescriptors: 0 };
      parent.entries.set(name, entry);
    }
    return entry;
  }

  /** Changes a file, with space from the reserve if necessary. It returns undefined if there's nothing to wait for. */
  #change(fd: number, operation: () => void): Promise<void> | undefined {
    if (this.#state === "discarding") return undefined;
    try {
      operation();
      return undefined;
    } catch (error) {
      if (!mayLackSpace(error)) throw error;
      return this.#withReserve(operation, fd);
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
   * Runs an operation with space from the reserve. `fd` is the descriptor that it changes, if any.
   *
   * The node stops a snapshot before it takes the log's space. But Chromium doubles the space of an open file as it
   * grows, so one small write to a snapshot can use up the whole reserve. Closing the file returns the excess, so other
   * operations wait for that instead of failing, which would stop the node.
   */
  async #withReserve<T>(operation: () => T | Promise<T>, fd?: number): Promise<T | undefined> {
    let snapshot: OpenSnapshot | undefined;
    try {
      return await this.#reserve.retry(() => {
        snapshot = this.#snapshot; // it might be closed by the time the error arrives below
        return operation();
      });
    } catch (error) {
      if (isQuotaError(error) && snapshot && snapshot.fd !== fd) {
        await snapshot.closed.promise;
        return this.#withReserve(operation, fd);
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
      if (!entry) throw new SystemError("ENOENT");
    }
    return entry;
  }

  /** Returns the directory that contains a path, and the name in it. */
  #locate(path: string): [Directory, string] {
    const start = path.lastIndexOf("/") + 1;
    return [asDirectory(this.#find(path.slice(0, start))), path.slice(start)];
  }

  #descriptor(fd: number): Descriptor {
    const descriptor = this.#descriptors.get(fd);
    if (!descriptor) throw new SystemError("EBADF");
    return descriptor;
  }

  #access(fd: number): AccessHandle {
    const { access } = this.#descriptor(fd);
    if (!access) throw new SystemError("EISDIR");
    return access;
  }
}

function asDirectory(entry: Entry): Directory {
  if (entry.kind !== "directory") throw new SystemError("ENOTDIR");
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

/** Returns the fields of Node's `fs.Stats`, all of which Go reads. */
function stats(entry: Entry, size: number) {
  const isDirectory = entry.kind === "directory";
  return {
    ...{ dev: 0, ino: 0, nlink: 1, uid: 0, gid: 0, rdev: 0, blksize: 4096, blocks: 0 },
    ...{ atimeMs: 0, mtimeMs: 0, ctimeMs: 0 },
    mode: isDirectory ? 0o40700 : 0o100600,
    size,
    isDirectory: () => isDirectory,
  };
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

/** Converts an error to one with a code that Go knows. It panics on any other. */
function toSystemError(error: unknown): SystemError {
  if (error instanceof SystemError) return error;
  if (isQuotaError(error)) return new SystemError("ENOSPC");
  if (errorName(error) === "NotFoundError") return new SystemError("ENOENT");
  console.error("castaway: the browser's file system failed:", error); // an errno can't carry the reason
  return new SystemError("EIO");
}

/** Returns `fs`, an object like Node's, whose root is a directory. `lock` is the open file that locks it. */
export async function openFileSystem(root: FileSystemDirectoryHandle, lock: AccessHandle, hooks: Hooks) {
  const [tree, reserve] = await Promise.all([readTree(root), Reserve.open(root, lock)]);
  const files = new Files(tree, reserve, hooks);
  const names = [
    ...(["open", "close", "read", "write", "fsync", "ftruncate", "truncate", "fstat", "stat"] as const),
    ...(["readdir", "mkdir", "rename", "unlink", "rmdir"] as const),
  ];
  const calls = Object.fromEntries(
    names.map((name) => [name, withCallback(files[name].bind(files), toSystemError)]),
  );
  const fs = { ...calls, lstat: calls.stat, statfsSync: () => files.statfs(), constants };
  return { fs, endStart: () => files.endStart() };
}
