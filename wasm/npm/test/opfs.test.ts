import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { openFiles } from "../src/browser/opfs.ts";
import { SNAPSHOT_IN_PROGRESS } from "../src/disk.ts";
import { FakeDirectory, FakeFile } from "./fake-opfs.ts";

const MIB = 1 << 20;
const [log, snapshot] = [1, 2];

/** Opens the files of a store, which is new unless `root` has one. */
async function open(root: FakeDirectory) {
  const lock = await (await root.getFileHandle("lock")).createSyncAccessHandle();
  return openFiles(root as unknown as FileSystemDirectoryHandle, lock, { onSpace() {} });
}

/** Opens the files of a store whose origin has no quota left beside the reserve of 16 MiB. */
async function openFull() {
  const root = new FakeDirectory({ free: 100 * MIB });
  await root.getDirectoryHandle("data");
  const files = await open(root);
  files.endStart();

  await files.mkdir("/snapshot");
  await files.open(log, "/log", "create");
  await files.open(snapshot, SNAPSHOT_IN_PROGRESS, "create");
  root.quota.free = 0;

  const explain = (error: unknown) => Promise.reject(files.explain(error));
  const append = async (file: number, size: number) => {
    await files.write(file, new Uint8Array(size), files.size(file));
    return size;
  };
  return {
    files,
    append: (file: number, size: number) => append(file, size).catch(explain),
    close: (file: number) => files.close(file),
    restartSnapshot: () => files.open(3, SNAPSHOT_IN_PROGRESS, "create").catch(explain),
  };
}

test("the log outlasts a snapshot that is charged the whole reserve for half of it", async () => {
  const { append, close } = await openFull();
  await append(snapshot, 8 * MIB);
  await append(snapshot, 1);

  const appended = append(log, 1000).catch((error: unknown) => error);
  await setImmediate(); // the fake needs only microtasks, so the write has failed by now
  close(snapshot);
  expect(await appended).toBe(1000);
});

test("the log outlasts such a snapshot if both wait for the reserve together", async () => {
  const { append, close } = await openFull();
  await append(snapshot, 8 * MIB);

  const saved = append(snapshot, 1).then(() => close(snapshot));
  expect(await append(log, 1000)).toBe(1000);
  await saved;
});

test("writes still fail if the data doesn't fit", async () => {
  const { append, close } = await openFull();
  await append(snapshot, 16 * MIB);
  await expect(append(snapshot, 1)).rejects.toMatchObject({ code: "ENOSPC" });

  const appended = append(log, 1000);
  close(snapshot);
  await expect(appended).rejects.toMatchObject({ code: "ENOSPC" });
});

test("the log doesn't wait for a snapshot that failed to open", async () => {
  const { append, close, restartSnapshot } = await openFull();
  await append(snapshot, 16 * MIB);
  close(snapshot);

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

test("a write that waits for the reserve keeps its bytes, although the module reuses its memory", async () => {
  const { files } = await openFull();
  const data = Uint8Array.of(1, 2, 3);
  const written = files.write(log, data, 0);
  data.fill(0);
  await written;
  files.read(log, data, 0);
  expect([...data]).toEqual([1, 2, 3]);
});

test.for(["time", "writes"])("a new store gets its reserve after its start, with %s", async (cause) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const root = new FakeDirectory({ free: 30 * MIB });
  const files = await open(root);
  await files.open(log, "/log", "create");
  files.endStart();
  expect([files.write(log, new Uint8Array(100), 0), files.free()]).toEqual([undefined, Infinity]);
  expect(root.quota.free).toBeGreaterThan(16 * MIB);
  root.quota.free = 9.5 * MIB;

  if (cause === "time") await vi.runAllTimersAsync();
  else await files.write(log, new Uint8Array(100_000), 0);
  expect(await files.free()).toBe(8 * MIB);
});

test("a node sees none of the changes that were discarded for the previous one", async () => {
  const root = new FakeDirectory({ free: 0 });
  await root.getDirectoryHandle("data");
  const files = await open(root);
  await files.open(log, "/data/real", "create");
  await files.write(log, new Uint8Array(1), 0);
  files.close(log);
  await files.rename("/data/real", "/data/discarded");
  files.endStart();

  files.beginStart();
  await files.traits();
  expect(files.list("/data")).toEqual(["real"]);
});
