import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { type FileHandle, openAccess } from "../src/browser/handles.ts";

test("a file's handle is not garbage collected while it is being opened", async () => {
  setFlagsFromString("--expose-gc");
  const file = new WeakRef({ createSyncAccessHandle: () => new Promise(() => {}) });
  void openAccess(file.deref() as unknown as FileHandle);
  await setImmediate(); // a WeakRef keeps its target until the end of the task
  runInNewContext("gc")();
  expect(file.deref()).toBeDefined();
});
