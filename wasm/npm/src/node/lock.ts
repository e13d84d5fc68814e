// The lock on a data directory, which excludes native programs too. Node has no function that locks a file.
import fs from "node:fs";
import { FileError } from "../disk.ts";

/** O_EXLOCK | O_NONBLOCK, with which open also calls flock(2). */
const BSD_EXCLUSIVE_LOCK = 0x20 | 0x4;

/** Node passes these flags of open on to the system, although it has no names for them. */
const EXCLUSIVE_FLAGS: Record<string, number> = {
  darwin: BSD_EXCLUSIVE_LOCK,
  freebsd: BSD_EXCLUSIVE_LOCK,
  netbsd: BSD_EXCLUSIVE_LOCK,
  openbsd: BSD_EXCLUSIVE_LOCK,
  win32: 0x1000_0000, // libuv's UV_FS_O_EXLOCK, which shares the file with nobody
};

const FLOCK_PERMISSIONS = "Node needs --allow-child-process, and Deno --allow-run=flock --allow-env";

/** Returns a descriptor that locks a file until it's closed. It proves that the lock works by failing to take it again. */
export function lockFile(path: string): number {
  const fd = openLocked(path);
  try {
    fs.closeSync(openLocked(path));
    throw new FileError("unlockable", "the lock can be taken twice");
  } catch (error) {
    if (error instanceof FileError && error.code === "locked") return fd;
    fs.closeSync(fd);
    throw error;
  }
}

function openLocked(path: string): number {
  const flags = EXCLUSIVE_FLAGS[process.platform] ?? 0;
  let fd: number | undefined;
  try {
    fd = fs.openSync(path, flags | fs.constants.O_CREAT | fs.constants.O_RDWR, 0o600);
    if (flags === 0) flock(fd); // where open can't lock, as on Linux
    return fd;
  } catch (error) {
    if (fd !== undefined) fs.closeSync(fd);
    const { code } = error as NodeJS.ErrnoException;
    throw code === "EAGAIN" || code === "EBUSY" ? new FileError("locked") : error;
  }
}

/**
 * Lends a descriptor to the program flock, which is part of util-linux and of BusyBox. The lock belongs to the open file
 * and not to that program, so it lasts until the descriptor is closed.
 */
function flock(fd: number): void {
  const { error, signal, status, stderr } = runFlock(fd);
  if ((error as NodeJS.ErrnoException | undefined)?.code === "ENOENT") {
    throw new FileError("unlockable", "the program flock is missing");
  }
  // These might pass, and somebody else might hold the lock.
  if (error) throw new FileError("EIO", `running the program flock: ${error}`);
  if (signal) throw new FileError("EIO", `the program flock has ended with ${signal}`);

  // Without --allow-run, Deno reports no error.
  if (status === undefined) {
    throw new FileError("unlockable", `the program flock can't be run (${FLOCK_PERMISSIONS})`);
  }
  // With -n, flock exits silently with status 1 if the lock is taken.
  if (status === 1 && !stderr) throw new FileError("locked");
  if (status !== 0)
    throw new FileError("unlockable", `the program flock has failed with ${JSON.stringify(stderr)}`);
}

function runFlock(fd: number) {
  try {
    // -n fails instead of waiting. 3 is the descriptor that the file has in the child: its position in stdio.
    return process.getBuiltinModule("child_process").spawnSync("flock", ["-n", "3"], {
      stdio: ["ignore", "ignore", "pipe", fd],
      encoding: "utf8",
      env: { PATH: searchPath() },
    });
  } catch (error) {
    throw new FileError("unlockable", `the program flock can't be run (${error}; ${FLOCK_PERMISSIONS})`);
  }
}

function searchPath(): string {
  const standard = "/usr/bin:/bin"; // a test runner or a service may have changed PATH
  try {
    return process.env.PATH ? `${standard}:${process.env.PATH}` : standard;
  } catch {
    return standard; // Deno throws if it may not read the variable
  }
}
