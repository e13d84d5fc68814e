// The parts of the origin private file system (OPFS) that TypeScript's DOM library lacks.
import { errorName, isQuotaError, storageDenied, storageError } from "./errors.ts";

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

/** The node's files are in this directory of a store, which is beside the lock and the reserve. */
export const DATA_DIRECTORY = "data";

export async function storesDirectory(): Promise<FileSystemDirectoryHandle> {
  const root = await navigator.storage.getDirectory().catch((error) => {
    // This is how Safari refuses a private window. Firefox uses the same name for real failures, but not the same text.
    const isPrivateSafari = /^UnknownError: .*unknown transient reason/.test(String(error));
    throw isPrivateSafari ? storageDenied(error) : storageError(error);
  });
  return root.getDirectoryHandle(STORES_DIRECTORY, { create: true }).catch((error) => {
    throw storageError(error);
  });
}

/** Looks up a path in the stores' directory, without creating anything. */
async function lookUp(...path: string[]): Promise<FileSystemDirectoryHandle> {
  let directory = await navigator.storage.getDirectory();
  for (const name of [STORES_DIRECTORY, ...path]) directory = await directory.getDirectoryHandle(name);
  return directory;
}

/** Returns the name of the error from looking up a path in the stores' directory, or "" if it exists. */
function lookupError(...path: string[]): Promise<string> {
  return lookUp(...path).then(() => "", errorName);
}

/**
 * Returns a text that differs between a store and any later one of the same name: the random IDs that its first node
 * has saved (see server/core/identity.go). The result is "" if there is no store, and undefined if the storage has failed.
 */
export async function readIdentity(directory: string): Promise<string | undefined> {
  try {
    const data = await lookUp(directory, DATA_DIRECTORY);
    const handle = await data.getFileHandle("identity.json");
    return await (await handle.getFile()).text();
  } catch (error) {
    return errorName(error) === "NotFoundError" ? "" : undefined;
  }
}

/** Reports whether the directory of a store is certainly gone. */
export async function isMissing(directory: string): Promise<boolean> {
  return (await lookupError(directory)) === "NotFoundError";
}

/** Browsers agree on the errors that waiting can't help, but not on that for a busy file. */
const FINAL_ERRORS = [
  "NotFoundError",
  "TypeError",
  "TypeMismatchError",
  "SecurityError",
  "NotAllowedError",
  "NotSupportedError",
];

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
      // On a full disk, Chromium fails every lookup with this error, so it doesn't mean that the file is busy.
      if ((await lookupError()) === errorName(error)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, delay));
  }
}
