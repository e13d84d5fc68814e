import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { expect, test, vi } from "vitest";
import { openFileSystem, SNAPSHOT_IN_PROGRESS } from "../src/browser/opfs.ts";
import { FakeDirectory, FakeFile } from "./fake-opfs.ts";

const MIB = 1 << 20;

/** Opens the files of a store whose origin has no quota left beside the reserve of 16 MiB. */
async function openFull() {
  const quota = { free: 100 * MIB };
  const root = new FakeDirectory(quota);
  const lock = await (await root.getFileHandle("lock")).createSyncAccessHandle();
  const hooks = { afterFlush: () => undefined, onSpace() {} };
  const { fs, endStart } = await openFileSystem(root as unknown as FileSystemDirectoryHandle, lock, hooks);
  endStart();

  const call = (name: string, ...args: unknown[]) => promisify(Reflect.get(fs, name))(...args);
  const create = (path: string) => call("open", path, fs.constants.O_CREAT | fs.constants.O_WRONLY);
  await call("mkdir", "/snapshot");
  const [log, snapshot] = [await create("/log"), await create(SNAPSHOT_IN_PROGRESS)];
  quota.free = 0;

  return {
    log,
    snapshot,
    append: (fd: unknown, size: number) => call("write", fd, new Uint8Array(size), 0, size, null),
    close: (fd: unknown) => call("close", fd),
    restartSnapshot: () => call("open", SNAPSHOT_IN_PROGRESS, fs.constants.O_WRONLY | fs.constants.O_TRUNC),
  };
}

test("the log outlasts a snapshot that is charged the whole reserve for half of it", async () => {
  const { log, snapshot, append, close } = await openFull();
  await append(snapshot, 8 * MIB);
  await append(snapshot, 1);

  const appended = append(log, 1000).catch((error: unknown) => error);
  await setImmediate(); // the fake needs only microtasks, so the write has failed by now
  await close(snapshot);
  expect(await appended).toBe(1000);
});

test("the log outlasts such a snapshot if both wait for the reserve together", async () => {
  const { log, snapshot, append, close } = await openFull();
  await append(snapshot, 8 * MIB);

  const saved = append(snapshot, 1).then(() => close(snapshot));
  expect(await append(log, 1000)).toBe(1000);
  await saved;
});

test("writes still fail if the data doesn't fit", async () => {
  const { log, snapshot, append, close } = await openFull();
  await append(snapshot, 16 * MIB);
  await expect(append(snapshot, 1)).rejects.toMatchObject({ code: "ENOSPC" });

  const appended = append(log, 1000);
  await close(snapshot);
  await expect(appended).rejects.toMatchObject({ code: "ENOSPC" });
});

test("the log doesn't wait for a snapshot that failed to open", async () => {
  const { log, snapshot, append, close, restartSnapshot } = await openFull();
  await append(snapshot, 16 * MIB);
  await close(snapshot);

  const { createSyncAccessHandle } = FakeFile.prototype;
  vi.spyOn(FakeFile.prototype, "createSyncAccessHandle").mockImplementationOnce(async function (
    this: FakeFile,
  ) {
    const truncate = () => {
      throw new DOMException("injected", "NotFoundError");
    };
    return { ...(await createSyncAccessHandle.call(this)), truncate };
  });
  await expect(restartSnapshot()).rejects.toMatchObject({ code: "ENOENT" });
  await expect(append(log, 1000)).rejects.toMatchObject({ code: "ENOSPC" });
});
