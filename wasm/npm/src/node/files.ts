import fs from "node:fs";
import { withCallback } from "../callback.ts";

/** Node's files for one instance of a module. `closeAll` releases what a crashed one has left open, and so its lock. */
export function nodeFiles(): { fs: object; closeAll(): void } {
  const descriptors = new Set<number>();
  const openSync = (path: string, flags: number, mode: number) => {
    const fd = fs.openSync(path, flags, mode);
    descriptors.add(fd);
    return fd;
  };
  const closeSync = (fd: number) => descriptors.delete(fd) && fs.closeSync(fd);
  return {
    fs: {
      ...fs,
      // Windows has no O_DIRECTORY, and Go would then refuse to list a directory.
      constants: { ...fs.constants, O_DIRECTORY: fs.constants.O_DIRECTORY ?? 0 },
      openSync,
      closeSync,
      // These reach only the page cache, so a trip to the thread pool would cost more than it saves.
      open: withCallback(openSync),
      close: withCallback(closeSync),
      stat: withCallback(fs.statSync),
      write: withCallback(fs.writeSync),
    },
    closeAll: () => descriptors.forEach(closeSync),
  };
}
