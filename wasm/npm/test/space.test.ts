// History that the program has not asked for gives way to writes.
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import * as castaway from "../src/node/index.ts";

const root = fs.mkdtempSync(path.join(tmpdir(), "castaway-space-"));
afterAll(() => fs.rmSync(root, { recursive: true }));

const quota = 100_000;
const value = "v".repeat(10_000);

async function open(options: castaway.OpenOptions = {}, name?: string) {
  const db = await castaway.open(name && path.join(root, name), { quota, ...options });
  onTestFinished(() => db.close());
  return db;
}

const range = (length: number) => Array.from({ length }, (_, i) => i);

async function repeat(count: number, write: (i: number) => Promise<unknown>) {
  for (const i of range(count)) await write(i);
}

const writes: Record<string, (db: castaway.Store, i: number) => Promise<unknown>> = {
  puts: (db) => db.put("k", value),
  "values of nearly half the quota": (db) => db.put("k", "v".repeat(49_000)),
  transactions: (db) => db.txn({ success: [..."abc"].map((put) => ({ put, value })) }),
  "new keys that are deleted": (db, i) => Promise.all([db.put(`${i}`, value.repeat(9)), db.delete(`${i}`)]),
  async leases(db, i) {
    const lease = await db.lease(6000);
    await db.put(`${i}`, value, { lease: lease.id });
    await lease.revoke();
  },
};

test.for(Object.entries(writes))("history gives way to %s", async ([, write]) => {
  const db = await open();
  await repeat(50, (i) => write(db, i));
  expect((await db.status()).size).toBeLessThan(quota);
});

test("the newest history stays, and takes about half of the quota at most", async () => {
  const db = await open();
  await db.put("k", value);
  await repeat(50, async () => {
    const { revision } = await db.put("k", value);
    const { size, compactedRevision } = await db.status(); // a read of the old revision would hold it for a while
    expect(compactedRevision).toBeLessThan(revision);
    expect(size).toBeLessThan(0.7 * quota);
  });
});

test("a burst of writes keeps its order, and ends only the watch that is not read", async () => {
  const db = await open({ quota: 1 << 20 });
  const [eager, quiet, unread] = [db.watch("k"), db.watch("quiet"), db.watch("k")];
  const count = 400; // with more bytes than the engine passes to the node at once
  const read = (watch: castaway.Watch) =>
    repeat(count, async (i) => expect((await watch.next()).value?.modRevision).toBe(i + 2));

  const large = new Uint8Array(400_000);
  const puts = Promise.all(range(count).map((i) => db.put("k", i % 2 ? "small" : large)));
  await read(eager);
  expect((await puts).map((put) => put.revision - 2)).toEqual(range(count));

  await db.put("quiet", "v");
  expect((await quiet.next()).value?.value).toBe("v");
  await expect(read(unread)).rejects.toThrow(castaway.CompactedError);
});

test("a store that is full of live data refuses puts until keys are deleted", async () => {
  const db = await open();
  await repeat(9, (i) => db.put(`${i}`, value));
  await expect(db.put("more", value)).rejects.toThrow(castaway.NoSpaceError);
  await Promise.all([db.delete("0"), db.put("more", value)]);
});

test("a value that can never fit costs neither the history nor later writes", async () => {
  const db = await open();
  await repeat(3, () => db.put("k", value));
  await expect(db.put("k", "v".repeat(quota))).rejects.toThrow(castaway.NoSpaceError);
  await db.put("k", value);
  expect((await db.status()).compactedRevision).toBe(0);
});

test("the history that was asked for stays, and only older revisions give way", async () => {
  const db = await open({ history: 6 });
  await repeat(50, async () => {
    const { revision } = await db.put("k", value);
    await db.get("k", { revision: Math.max(1, revision - 6) });
  });
});

test.for([10_000, Infinity])(
  "a store that history: %d has filled stays full until it's opened with history: 0",
  async (history) => {
    const full = await open({ history }, `full-${history}`);
    await expect(repeat(10, () => full.put("k", value))).rejects.toThrow(castaway.NoSpaceError);
    expect((await full.status()).compactedRevision).toBe(0);
    await full.close();

    const reopened = await open({}, `full-${history}`);
    await expect(reopened.put("k", value)).rejects.toThrow("open the store with history: 0");
    expect((await reopened.status()).compactedRevision).toBe(0);
    await reopened.close();

    await repeat(4, async (i) => {
      const db = await open(i === 0 ? { history: 0 } : {}, `full-${history}`);
      await repeat(3, () => db.put("k", value));
      await db.close();
    });
  },
);

test("history gives way on a disk that is smaller than the quota", async () => {
  const statfs = vi.spyOn(fs, "statfsSync").mockImplementation((dir) => {
    let bavail = 30 << 20;
    for (const name of fs.readdirSync(dir, { recursive: true })) {
      bavail -= fs.statSync(`${dir}/${name}`, { throwIfNoEntry: false })?.size ?? 0;
    }
    return { blocks: 1, bsize: 1, bavail } as fs.StatsFs;
  });
  onTestFinished(() => statfs.mockRestore());

  const db = await open({ quota: undefined, noSync: true }, "small-disk");
  const large = new Uint8Array(1 << 20);
  await repeat(30, () => db.put("k", large));
  await Promise.all(range(30).map(() => db.put("k", large)));
  await expect(repeat(30, (i) => db.put(`${i}`, large))).rejects.toThrow(castaway.NoSpaceError);
});
