// Go panics if an `fs` function throws or reports an error code that Go doesn't know. We therefore translate every
// failure into a known code, and add the host's own message to the error that Go returns.
import { constants } from "node:os";
import { NoSpaceError, UnavailableError } from "../errors.ts";

interface HostError extends NodeJS.ErrnoException {
  /** The permission that Node lacks. Its message names neither that nor the path. */
  permission?: string;
  resource?: string;
}

type Callback = (error: unknown, result?: unknown) => void;

const NODE_FLAGS: Record<string, string> = {
  FileSystemRead: "--allow-fs-read",
  FileSystemWrite: "--allow-fs-write",
};

/** The codes that file operations commonly return. All are in Go's syscall/tables_js.go, which lacks some of Node's. */
const GO_CODES = new Set([
  ...["EACCES", "EAGAIN", "EBADF", "EBUSY", "EDQUOT", "EEXIST", "EFBIG", "EINTR", "EINVAL", "EIO", "EISDIR"],
  ...["ELOOP", "EMFILE", "EMLINK", "ENAMETOOLONG", "ENFILE", "ENOENT", "ENOSPC", "ENOSYS", "ENOTDIR"],
  ...["ENOTEMPTY", "ENOTSUP", "EOPNOTSUPP", "EPERM", "EROFS", "EXDEV"],
]);

/** Go's text for EACCES and EIO, the two codes that also replace errors that Go doesn't know. */
const VAGUE_TEXT = /Permission denied|I\/O error/;

/** Returns the code that Go should receive for an error. */
function goCode({ code = "", errno = 0, name }: HostError): string {
  if (code === "ERR_ACCESS_DENIED" || name === "NotCapable") return "EACCES";
  // Node has no name for an exceeded disk quota, so only the negated number identifies it.
  if (-errno === constants.errno.EDQUOT) return "EDQUOT";
  return GO_CODES.has(code) ? code : "EIO";
}

/** Translates the file errors of one instance of a module. */
export class FileErrors {
  /** The latest error that Go has received as EACCES or EIO. */
  #latest: HostError | undefined;
  #hasLackedSpace = false;

  /** Returns a copy of `fs` whose functions with a callback report each failure as an errno. */
  guard(fs: Record<string, unknown>): object {
    const guarded = { ...fs };
    for (const [name, call] of Object.entries(fs)) {
      const takesCallback = typeof call === "function" && `${name}Sync` in fs;
      if (!takesCallback) continue;

      guarded[name] = (...args: unknown[]) => {
        const callback = args.pop() as Callback;
        const finish: Callback = (error, result) =>
          callback(error ? this.#toErrno(error as HostError) : null, result);
        try {
          call(...args, finish);
        } catch (error) {
          finish(error);
        }
      };
    }
    return guarded;
  }

  /** Inserts the host's reason after VAGUE_TEXT in an error from the node. */
  explain(error: Error): Error {
    const cause = this.#latest;
    const isFileError = error instanceof UnavailableError && VAGUE_TEXT.test(error.message);
    if (!cause || !isFileError) return error;

    const flag = NODE_FLAGS[cause.permission ?? ""];
    const reason = flag ? `Node needs ${flag} for ${cause.resource}` : cause.message;
    const message = error.message.replace(VAGUE_TEXT, (text) => `${text} (${reason})`);
    return new UnavailableError(message, { cause });
  }

  /** Like `explain`, for the error with which the node has failed to start. */
  explainStart(error: Error): Error {
    if (!this.#hasLackedSpace || !(error instanceof UnavailableError)) return this.explain(error);
    return new NoSpaceError(`the disk is full: free some space and open the store again (${error.message})`);
  }

  #toErrno(error: HostError): { code: string } {
    const code = goCode(error);
    if (code === "EACCES" || code === "EIO") this.#latest = error;
    if (code === "ENOSPC" || code === "EDQUOT") this.#hasLackedSpace = true;
    return { code };
  }
}
