import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, onTestFinished, test, vi } from "vitest";
import { NoStorageError } from "../src/browser/errors.ts";
import { type FileHandle, openAccess, probeStorage, whenClosed } from "../src/browser/handles.ts";

test("a file's handle is not garbage collected while it is being opened", async () => {
  setFlagsFromString("--expose-gc");
  const file = new WeakRef({ createSyncAccessHandle: () => new Promise(() => {}) });
  void openAccess(file.deref() as unknown as FileHandle);
  await setImmediate(); // a WeakRef keeps its target until the end of the task
  runInNewContext("gc")();
  expect(file.deref()).toBeDefined();
});

test.each(["NoModificationAllowedError", "InvalidStateError", "UnknownError"])(
  "a file that is busy with %s is awaited",
  async (name) => {
    const open = vi.fn().mockRejectedValueOnce(new DOMException("busy", name)).mockResolvedValue("open");
    expect(await whenClosed(open)).toBe("open");
  },
);

test("storage is judged by whether a file can be written", async () => {
  const access = { write: vi.fn(), flush() {}, close() {} };
  const directory: object = {
    getDirectoryHandle: async () => directory,
    getFileHandle: async () => ({ createSyncAccessHandle: async () => access, move() {} }),
    removeEntry: async () => {},
  };
  vi.stubGlobal("navigator", { storage: { getDirectory: async () => directory } });
  onTestFinished(() => void vi.unstubAllGlobals());
  const probeWith = (name: string) => {
    access.write.mockImplementation(() => {
      throw new DOMException("refused", name);
    });
    return probeStorage();
  };

  await expect(probeStorage()).resolves.toBeUndefined();
  await expect(probeWith("QuotaExceededError")).resolves.toBeUndefined();
  await expect(probeWith("SomeFutureError")).rejects.toBeInstanceOf(NoStorageError);
});
