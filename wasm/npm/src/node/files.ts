import fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { withCallback } from "../callback.ts";

/** A call waits 10 seconds for a free descriptor. */
const RETRY_MS = 20;
const MAX_RETRIES = 500;

/**
 * Repeats a call while the process or the system has no free descriptor. Such a call has had no effect, but its error
 * would stop the node. Unlike `castaway serve`, the store can't keep the rest of its process from using them all.
 */
function awaitDescriptor<T>(call: () => T, signal: AbortSignal, retriesLeft = MAX_RETRIES): T | Promise<T> {
  try {
    return call();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if ((code !== "EMFILE" && code !== "ENFILE") || retriesLeft === 0) throw error;
    return sleep(RETRY_MS, undefined, { signal, ref: false }).then(() =>
      awaitDescriptor(call, signal, retriesLeft - 1),
    );
  }
}

/** Node's files for one instance of a module. `closeAll` releases what a crashed one has left open, and so its lock. */
export function nodeFiles(): { fs: Record<string, unknown>; closeAll(): void } {
  const descriptors = new Set<number>();
  const openSync = (path: string, flags: number, mode: number) => {
    const fd = fs.openSync(path, flags, mode);
    descriptors.add(fd);
    return fd;
  };
  const closeSync = (fd: number) => descriptors.delete(fd) && fs.closeSync(fd);
  // Once the lock is released, a call that is still waiting must not create or truncate a file.
  const closed = new AbortController();
  const needingDescriptor = (call: (...args: never[]) => unknown) =>
    withCallback((...args) => awaitDescriptor(() => call(...args), closed.signal));
  return {
    fs: {
      ...fs,
      // Windows has no O_DIRECTORY, and Go would then refuse to list a directory.
      constants: { ...fs.constants, O_DIRECTORY: fs.constants.O_DIRECTORY ?? 0 },
      openSync,
      closeSync,
      // These reach only the page cache, so a trip to the thread pool would cost more than it saves.
      open: needingDescriptor(openSync),
      readdir: needingDescriptor(fs.readdirSync),
      close: withCallback(closeSync),
      stat: withCallback(fs.statSync),
      lstat: withCallback(fs.lstatSync),
      read: withCallback(fs.readSync),
      fstat: withCallback(fs.fstatSync),
      write: withCallback(fs.writeSync),
    },
    closeAll() {
      closed.abort();
      descriptors.forEach(closeSync);
    },
  };
}
