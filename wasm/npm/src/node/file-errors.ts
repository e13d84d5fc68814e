import { constants } from "node:os";
import { FileError } from "../disk.ts";

interface HostError extends NodeJS.ErrnoException {
  /** The permission that Node lacks. Its message names neither that nor the path. */
  permission?: string;
  resource?: string;
}

const NODE_FLAGS: Record<string, string> = {
  FileSystemRead: "--allow-fs-read",
  FileSystemWrite: "--allow-fs-write",
};

/** Translates an error of Node, Deno, or Bun for the module. */
export function toFileError(error: unknown): FileError {
  if (error instanceof FileError) return error;

  const { code = "EIO", errno = 0, name, message, permission = "", resource } = error as HostError;
  const flag = NODE_FLAGS[permission];
  if (code === "ERR_ACCESS_DENIED" || name === "NotCapable") {
    return new FileError("EACCES", flag ? `Node needs ${flag} for ${resource}` : message);
  }
  // Node has no name for an exceeded disk quota, so only the negated number identifies it.
  return new FileError(-errno === constants.errno.EDQUOT ? "EDQUOT" : code, message);
}
