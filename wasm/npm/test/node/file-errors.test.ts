// How a store reacts to file system errors that we can only simulate here.
import fs from "node:fs";
import { constants, tmpdir } from "node:os";
import path from "node:path";
import { getSystemErrorMap } from "node:util";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { SNAPSHOT_IN_PROGRESS } from "../../src/disk.ts";
import { NoSpaceError, open } from "../../src/node/index.ts";

const root = fs.mkdtempSync(path.join(tmpdir(), "castaway-errors-"));
afterAll(() => fs.rmSync(root, { recursive: true }));
afterEach(() => void vi.restoreAllMocks());

const failure = (code: string, errno?: number) =>
  Object.assign(new Error(`${code}: injected`), { code, errno });

test.for([
  failure("ENOSPC"),
  failure("EDQUOT"),
  failure("UNKNOWN", -constants.errno.EDQUOT),
  failure(`Unknown system error -${constants.errno.EDQUOT}`, -constants.errno.EDQUOT),
])("a store survives a snapshot that fails with $code", async (error) => {
  const db = await open(fs.mkdtempSync(path.join(root, "quota-")));
  await db.put("k", "v");

  const { openSync } = fs;
  const opening = vi.spyOn(fs, "openSync").mockImplementation((file, ...rest) => {
    // This also checks that the path by which browsers recognize a snapshot is the one that Go uses.
    if (String(file).endsWith(SNAPSHOT_IN_PROGRESS)) throw error;
    return openSync(file, ...rest);
  });
  await expect(db.reclaimSpace()).rejects.toThrow(NoSpaceError);
  expect((await db.get("k"))?.value).toBe("v");
  expect((await db.delete("k")).deleted).toBe(1);

  opening.mockRestore();
  await db.reclaimSpace();
  await db.close();
});

test("no error code of Node crashes the module, and an unusual one keeps its message", async () => {
  const messages = new Map<string, string>();
  const mkdir = vi.spyOn(fs, "mkdir");
  for (const [errno, [code]] of getSystemErrorMap()) {
    mkdir.mockImplementation(() => {
      throw failure(code, errno);
    });
    messages.set(code, await open(path.join(root, "refused")).then(() => "opened", String));
  }

  expect(messages.get("ENOSPC")).toMatch(/^NoSpaceError: the disk is full.*refused/);
  messages.delete("ENOSPC");
  expect([...messages].filter(([, message]) => !/^UnavailableError: .*mkdir /.test(message))).toEqual([]);
  expect(messages.get("EROFS")).toContain("Read-only file system");
  expect(messages.get("EREMOTEIO")).toContain("I/O error (EREMOTEIO: injected)");
});

// Windows refuses to rename or remove a file while a virus scanner has it open.
test.for(["EPERM", "EACCES", "EBUSY"])(
  "a store survives renames and removals that fail once with %s",
  async (code) => {
    const dir = fs.mkdtempSync(path.join(root, "scanned-"));
    const refusals = { rename: 0, unlink: 0 };
    for (const name of ["rename", "unlink"] as const) {
      const call = fs[name] as (...args: unknown[]) => void;
      const refused = new Set<unknown>();
      vi.spyOn(fs, name).mockImplementation((file: unknown, ...rest: unknown[]) => {
        if (refused.delete(file)) return call(file, ...rest);
        refused.add(file);
        refusals[name]++;
        throw failure(code);
      });
    }

    const db = await open(dir);
    for (const value of ["1", "2"]) {
      await db.put("k", value);
      await db.reclaimSpace();
    }
    await db.close();
    expect(Math.min(refusals.rename, refusals.unlink)).toBeGreaterThan(0);

    const reopened = await open(dir);
    expect((await reopened.get("k"))?.value).toBe("2");
    await reopened.close();
  },
);

// Free space is counted in units of frsize. On Docker Desktop's bind mounts, bsize is 256 times as large.
test.for([4096, 1 << 20])("a nearly full disk refuses only puts if bsize is %d", async (bsize) => {
  let freeBytes = 20e6;
  const { writeSync } = fs;
  const frsize = 4096;
  vi.spyOn(fs, "statfsSync").mockImplementation(
    () => ({ bsize, frsize, blocks: 5000, bavail: Math.floor(freeBytes / frsize) }) as never,
  );
  vi.spyOn(fs, "writeSync").mockImplementation(((...args: [number, Uint8Array, number, number]) => {
    if (args[3] > freeBytes) throw failure("ENOSPC");
    freeBytes -= args[3];
    return writeSync(...args);
  }) as never);

  const db = await open(fs.mkdtempSync(path.join(root, "small-")));
  const fill = async () => {
    for (let i = 0; ; i++) await db.put(`k/${i}`, "x".repeat(100_000));
  };
  await expect(fill()).rejects.toThrow(NoSpaceError);
  expect(freeBytes).toBeGreaterThan(100_000); // no write has run into the end of the disk
  expect((await db.get("k/0"))?.version).toBe(1);
  expect((await db.delete({ prefix: "k/" })).deleted).toBeGreaterThan(10);
  await db.close();
});

// Windows lets nobody remove an open file.
test
  .skipIf(process.platform === "win32")
  .for(
    ["lock", "log/00000000000000000001/00000000000000000001"].flatMap((f) => [`remove ${f}`, `replace ${f}`]),
  )("a store writes nothing after somebody has run: %s", async (command) => {
  const dir = fs.mkdtempSync(path.join(root, "gone-"));
  const db = await open(dir);
  await db.put("k", "v");

  const [action, name = ""] = command.split(" ");
  const file = path.join(dir, name);
  fs.renameSync(file, `${file}.old`);
  if (action === "replace") fs.copyFileSync(`${file}.old`, file);
  const write = vi.spyOn(fs, "writeSync");
  await expect(db.put("k", "lost")).rejects.toThrow(`${file} was removed or replaced`);
  expect(write).not.toHaveBeenCalled();
  await db.close().catch(() => {}); // it might repeat the error
});
