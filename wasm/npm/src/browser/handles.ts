// The parts of the origin private file system (OPFS) that TypeScript's DOM library lacks.
import { storageDenied } from "./errors.ts";

/** Exclusive, synchronous access to a file. Only dedicated workers can get it. */
export interface AccessHandle {
  read(buffer: Uint8Array, options: { at: number }): number;
  write(buffer: Uint8Array, options: { at: number }): number;
  truncate(size: number): void;
  getSize(): number;
  flush(): void;
  close(): void;
}

export interface FileHandle extends FileSystemFileHandle {
  move(directory: FileSystemDirectoryHandle, name: string): Promise<void>;
}

export function fileHandle(directory: FileSystemDirectoryHandle, name: string): Promise<FileHandle> {
  return directory.getFileHandle(name, { create: true }) as Promise<FileHandle>;
}

/** The files whose access handle is being created. */
const opening = new Set<{ file: FileHandle }>();

/** Opens a file. Chromium never settles the promise if the file's handle is garbage collected meanwhile. */
export async function openAccess(file: FileHandle): Promise<AccessHandle> {
  const entry = { file: file as FileHandle & { createSyncAccessHandle(): Promise<AccessHandle> } };
  opening.add(entry);
  try {
    return await entry.file.createSyncAccessHandle();
  } finally {
    opening.delete(entry);
  }
}

/** The directory that holds one directory for each store. */
const STORES_DIRECTORY = "castaway";

export async function storesDirectory(): Promise<FileSystemDirectoryHandle> {
  try {
    const root = await navigator.storage.getDirectory();
    return await root.getDirectoryHandle(STORES_DIRECTORY, { create: true });
  } catch (error) {
    throw isQuotaError(error) ? error : storageDenied(error);
  }
}

/**
 * Does with a new file what a store does, and throws NoStorageError unless that works. Each browser has other errors
 * for storage that it withholds, and uses some of them for a busy file too.
 */
export async function probeStorage(): Promise<void> {
  const directory = await storesDirectory();
  const name = `probe ${crypto.randomUUID()}`;
  try {
    const file = await fileHandle(directory, name);
    const access = await whenClosed(() => openAccess(file), 3000);
    try {
      access.write(Uint8Array.of(1), { at: 0 });
      access.flush();
    } finally {
      access.close();
    }
    if (!file.move) throw new Error("files can't be renamed");
  } catch (error) {
    if (!isQuotaError(error)) throw storageDenied(error); // a full store can still be read
  } finally {
    await directory.removeEntry(name).catch(() => {});
  }
}

/** Reports whether the directory of a store is certainly gone. */
export async function isMissing(directory: string): Promise<boolean> {
  try {
    const root = await navigator.storage.getDirectory();
    await (await root.getDirectoryHandle(STORES_DIRECTORY)).getDirectoryHandle(directory);
    return false;
  } catch (error) {
    return errorName(error) === "NotFoundError";
  }
}

export function errorName(error: unknown): string {
  return (error as { name?: string } | null)?.name ?? "";
}

/** Reports whether the origin's quota or the disk is full. The second name is Firefox's. */
export function isQuotaError(error: unknown): boolean {
  return ["QuotaExceededError", "NS_ERROR_FILE_NO_DEVICE_SPACE"].includes(errorName(error));
}

/** Browsers agree on the errors that waiting can't help, but not on that for a busy file. */
const FINAL_ERRORS = ["NotFoundError", "TypeError", "TypeMismatchError", "SecurityError", "NotAllowedError"];

/**
 * Repeats an operation while another worker has the file open. The browser closes the
 * files of a dead worker some time after it has released the Web Lock of its tab.
 */
export async function whenClosed<T>(operation: () => Promise<T>, timeoutMs = 60_000): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (let delay = 1; ; delay = Math.min(2 * delay, 100)) {
    try {
      return await operation();
    } catch (error) {
      const isFinal = isQuotaError(error) || FINAL_ERRORS.includes(errorName(error));
      if (isFinal || performance.now() > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, delay));
  }
}
