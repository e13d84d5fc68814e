// Examples of the recipes. test/model checks their promises with random programs, lost messages, and a fake clock.
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { deferred } from "../src/deferred.ts";
import * as castaway from "../src/node/index.ts";

const { LockLostError, UnavailableError } = castaway;
type Store = castaway.Store;

async function twoHandles(): Promise<[Store, Store]> {
  const dir = fs.mkdtempSync(path.join(tmpdir(), "castaway-recipes-"));
  const handles = [
    await castaway.open(dir, { noSync: true }),
    await castaway.open(dir, { noSync: true }),
  ] as const;
  onTestFinished(async () => {
    for (const db of handles) await db.close();
    fs.rmSync(dir, { recursive: true });
  });
  return [...handles];
}

const plusOne = (n = "0") => String(Number(n) + 1);
const format = (kvs: { key: string; value: string }[]) =>
  kvs.map(({ key, value }) => `${key}=${value}`).join(" ");
const contents = async (db: Store) => format((await db.list()).kvs);

describe("importSnapshot with replace", () => {
  test("keeps the history, and reuses no revision of another store", async () => {
    const [db, other] = await twoHandles();
    await using source = await castaway.open();
    for (const value of ["first", "theirs"]) await source.put("k", value);
    for (const value of ["1", "ours"]) await db.put("k", value);
    const seen = await other.get("k");
    const watch = other.watch("untouched");
    const backup = new Blob([await source.exportSnapshot()]);

    await expect(db.importSnapshot(backup)).rejects.toThrow("pass { replace: true }");
    await db.importSnapshot(backup, { replace: true });
    await expect(watch.next()).rejects.toThrow(castaway.CompactedError);
    await expect(other.watch("k", { from: 4 }).next()).rejects.toThrow(castaway.CompactedError);
    const { value, createRevision = 0, modRevision } = (await other.get("k")) ?? {};
    expect([value, modRevision]).toEqual(["theirs", createRevision + 1]);
    expect((await other.get("k", { revision: createRevision }))?.value).toBe("first");
    const stale = await other.txn({ compare: [{ key: "k", modRevision: seen?.modRevision ?? 0 }] });
    expect(stale.succeeded).toBe(false);
  });

  test("a file that is damaged anywhere changes nothing", async () => {
    const [db] = await twoHandles();
    await db.put("k", "saved");
    const backup = await db.exportSnapshot();
    await db.put("k", "current");
    for (let i = 0; i < backup.length; i++) {
      for (const bad of [backup.subarray(0, i), backup.with(i, ~(backup[i] ?? 0))])
        await expect(db.importSnapshot(bad, { replace: true })).rejects.toThrow(castaway.InvalidRequestError);
    }
    expect(await db.get("k")).toMatchObject({ value: "current", modRevision: 3 });
  });

  test.for([{}, { replace: true }])("a new store continues above the lost one, with %j", async (options) => {
    const [lost, db] = [await castaway.open(), await castaway.open()];
    await lost.put("k", "saved");
    const backup = await lost.exportSnapshot();
    for (let i = 0; i < 5; i++) await lost.importSnapshot(await lost.exportSnapshot(), { replace: true });
    const fence = await lost.lock("l", { ttl: 5 }, (lock) => lock.fence.createRevision);
    await lost.close();

    await db.importSnapshot(backup, options);
    expect((await db.get("k"))?.createRevision).toBeGreaterThan(fence);
    await db.close();
  });
});

describe("live", () => {
  test("a slow reader gets the newest list, also after a restore", async () => {
    const [db, other] = await twoHandles();
    const lists = db.live({ prefix: "job/" });
    const next = async () => format((await lists.next()).value ?? []);
    expect(await next()).toBe("");
    for (const key of ["job/1", "job/2", "else"]) await other.put(key, "x");
    const backup = await other.exportSnapshot();
    expect(await next()).toBe("job/1=x job/2=x");

    const waiting = next();
    await other.put("else", "y");
    await other.delete("job/1");
    expect(await waiting).toBe("job/2=x");
    const restored = next();
    await other.importSnapshot(backup, { replace: true });
    expect(await restored).toBe("job/1=x job/2=x");
  });

  test("ends with return, its signal, or the store, while it waits or in between", async () => {
    const [db] = await twoHandles();
    const abort = new AbortController();
    const all = [undefined, abort.signal, undefined, undefined].map((signal) =>
      db.live({ prefix: "" }, { signal }),
    );
    for (const lists of all) await lists.next();
    const [returned, signaled, closed] = all.slice(0, 3).map((lists) => lists.next().catch((error) => error));
    const done = { done: true, value: undefined };

    await all[0]?.[Symbol.asyncDispose]();
    abort.abort("enough");
    expect([await returned, await signaled]).toEqual([done, "enough"]);
    await db.close();
    expect([await closed, await all[3]?.next()]).toEqual([done, done]);
    await expect(db.live({ prefix: "" }).next()).rejects.toThrow("closed");
  });
});

describe("transact", () => {
  test("starts again after a restore, even if the function swallows errors", async () => {
    const [db, other] = await twoHandles();
    await other.txn({ success: ["a", "b"].map((put) => ({ put, value: "saved" })) });
    let backup: Uint8Array | undefined = await other.exportSnapshot();
    await other.put("a", "lost");
    const result = await db.transact(async (tx) => {
      const a = await tx.get("a");
      if (backup) await other.importSnapshot(backup, { replace: true });
      backup = undefined;
      return [a, await tx.get("b").catch(String)];
    });
    expect(result).toEqual(["saved", "saved"]);
  });

  test("a list includes the writes so far, in the order of their bytes", async () => {
    const [db] = await twoHandles();
    for (const key of ["a", "k/1", "k/2", "k/\uffff"]) await db.put(key, "old");
    const listed = await db.transact(async (tx) => {
      for (const key of ["k", "k/2", "k/😀", "k/0", "k0"]) tx.put(key, "new");
      tx.delete("k/1");
      return [await tx.list({ prefix: "k/" }), await tx.list()];
    });
    expect(listed).toEqual(
      [await db.list({ prefix: "k/" }), await db.list()].map(({ kvs, count }) => ({
        kvs: kvs.map(({ key, value }) => ({ key, value })),
        count,
      })),
    );
    // @ts-expect-error: it has no options
    await expect(db.transact((tx) => tx.list({ prefix: "" }, { limit: 1 }))).rejects.toThrow(TypeError);
  });

  test("only a transaction that writes has a limit on the keys that it lists", async () => {
    const [db] = await twoHandles();
    const fill = async (tx: castaway.Tx) => tx.put(`k/${(await tx.list({ prefix: "k/" })).count}`, "");
    await db.txn({ success: Array.from({ length: 127 }, (_, i) => ({ put: `k/${i}`, value: "" })) });
    await db.transact(fill);
    await expect(db.transact(fill)).rejects.toThrow(castaway.InvalidRequestError);
    expect((await db.transact((tx) => tx.list())).count).toBe(128);
  });

  test("reads its own writes, and writes nothing after an error or after its end", async () => {
    const [db] = await twoHandles();
    await db.put("gone", "x");
    const ended = await db.transact(async (tx) => {
      tx.put("k", "first");
      tx.put("k", "");
      tx.delete("gone");
      expect([await tx.get("k"), await tx.get("gone")]).toEqual(["", undefined]);
      return tx;
    });
    expect(() => ended.put("late", "")).toThrow("has ended");
    const hasty = db.transact((tx) => void [tx.put("half", ""), tx.get("other")]);
    await expect(hasty).rejects.toThrow("wasn't awaited");
    await expect(db.transact(() => expect.fail(), { signal: AbortSignal.abort("no") })).rejects.toBe("no");
    await expect(db.transact((tx) => Promise.reject(tx.delete("k") ?? "no"))).rejects.toBe("no");
    expect(await contents(db)).toBe("k=");
  });
});

describe("lock", () => {
  const ttl = 600;
  const queue = async (db: Store) => (await db.list({ prefix: "castaway/lock/" })).kvs;

  test("the name of one lock may begin with that of another", async () => {
    const [db] = await twoHandles();
    expect(await db.lock("a/b", { ttl }, () => db.lock("a", { ttl }, () => "both"))).toBe("both");
    expect(await db.leases()).toEqual([]);
  });

  test("no range sees a lock unless it starts among them", async () => {
    const [db] = await twoHandles();
    const all = { prefix: "" };
    await db.lock("l", { ttl }, async () => {
      const reset = { success: [{ delete: all }, { put: "a", value: "new" }, { get: all }] };
      const result = await db.txn({ ...reset, compare: [{ key: all, createRevision: 0 }] });
      expect(result.responses).toMatchObject([{ deleted: 0 }, {}, { count: 1 }]);
      expect((await db.txn({ compare: [{ key: all, value: "new" }] })).succeeded).toBe(true);

      await db.put("z", "last");
      const iterated = [];
      for await (const pair of db.iterate()) iterated.push(pair);
      expect(format(iterated)).toBe("a=new z=last");
      expect((await db.list({ prefix: "castaway/" })).count).toBe(0);
      expect((await db.list({ start: "castaway/lock/" })).count).toBe(2);
    });
  });

  test.for(["lease", "key"])("a holder whose %s is taken away is told", async (what) => {
    const [db, other] = await twoHandles();
    const holding = db.lock("l", { ttl }, async ({ fence }) => {
      await db.put("earlier", "stands");
      await (what === "key" ? other.delete(fence.key) : (await other.leases())[0]?.revoke());
    });
    await expect(holding).rejects.toThrow(LockLostError);
    expect([await contents(db), await db.leases()]).toEqual(["earlier=stands", []]);
  });

  test("closing a handle releases its lock once the function has returned", async () => {
    const [db, other] = await twoHandles();
    const started = deferred<void>();
    const holding = db.lock("l", { ttl }, ({ signal }) => {
      started.resolve();
      return new Promise((resolve) => signal.addEventListener("abort", () => resolve(signal.reason)));
    });
    await started.promise;
    await db.close();
    expect(await holding).toBeInstanceOf(UnavailableError);
    expect(await other.lock("l", { ttl, ifAvailable: true }, () => "free")).toBe("free");
  });

  test("a holder can close its own handle", async () => {
    const [db, other] = await twoHandles();
    const holding = db.lock("l", { ttl }, async () => {
      await db.close();
      expect(await queue(other)).toHaveLength(1);
    });
    await expect(holding).rejects.toThrow(LockLostError);
    expect(await other.lock("l", { ttl, ifAvailable: true }, () => "free")).toBe("free");
  });

  test("an exact copy has no locks", async () => {
    const [db] = await twoHandles();
    await using copy = await castaway.open();
    await copy.importSnapshot(await db.lock("l", { ttl }, () => db.exportSnapshot()), { exactCopy: true });
    expect([await queue(copy), await copy.leases()]).toEqual([[], []]);
  });

  test("an abort ends the wait, even if its reason looks like a lost response", async () => {
    const [db] = await twoHandles();
    const signal = AbortSignal.abort(new castaway.UnavailableError("elsewhere"));
    await expect(db.live({ prefix: "" }, { signal }).next()).rejects.toThrow("elsewhere");
    await expect(db.lock("l", { ttl, signal }, () => {})).rejects.toThrow("elsewhere");
  });

  test("a waiter whose lease ends joins again, and one that is aborted leaves", async () => {
    const [db] = await twoHandles();
    const queued = async (count: number) => {
      for await (const queue of db.live({ prefix: "castaway/lock/" }))
        if (queue.length === count) return queue;
      return [];
    };
    const abort = new AbortController();
    await db.put("castaway/lock/l/rival", "");
    const waiting = db.lock("l", { ttl, signal: abort.signal }, () => expect.fail("it has the lock"));
    await queued(2);
    await (await db.leases())[0]?.revoke();
    await queued(2);
    abort.abort("enough");
    await expect(waiting).rejects.toBe("enough");
    expect(await queue(db)).toHaveLength(1);
  });

  test("an aborted holder keeps the lock until it returns, and closing the store ends a wait", async () => {
    const [db, other] = await twoHandles();
    const abort = new AbortController();
    await db.lock("l", { ttl, signal: abort.signal }, async ({ signal, fence }) => {
      abort.abort("enough");
      expect(signal.reason).toBe("enough");
      const waiting = other.lock("l", { ttl }, () => {}).catch(String);
      for (let i = 0; i < 10; i++) await db.update("n", plusOne, { fence });
      await other.close();
      expect(await waiting).toBe("UnavailableError: the store is closed");
    });
  });
});

test("ttl gives a key a lease, which later updates leave alone", async () => {
  const [db] = await twoHandles();
  await db.put("plain", "1");
  await db.put("put", "1", { ttl: 100 });
  await db.transact((tx) => tx.put("tx", "1", { ttl: 200 }));
  for (const key of ["new", "new", "plain", "put"]) await db.update(key, plusOne, { ttl: 300 });
  const leases = await Promise.all((await db.leases()).map((lease) => lease.timeToLive()));
  const summary = leases.map(({ keys, grantedTtl }) => `${keys} ${grantedTtl}`).sort();
  expect(summary).toEqual(["new 300", "plain 300", "put 100", "tx 200"]);

  await expect(db.put("k", "v", { ttl: 5, lease: "1" })).rejects.toThrow("lease or ttl");
  await expect(db.put("k", "v", { ttl: 0 })).rejects.toThrow(TypeError);
  await expect(db.update("put", plusOne, { ttl: 1.5 })).rejects.toThrow(TypeError);
  expect(await db.leases()).toHaveLength(4);
});

test("a put with a ttl keeps its place among the writes, and no lease outlasts its keys", async () => {
  const [db] = await twoHandles();
  await Promise.all([
    db.put("a", "1", { ttl: 60 }),
    db.put("a", "2"),
    db.put("b", "", { ttl: 60 }),
    db.delete("b"),
  ]);
  const claim = () => db.transact(async (tx) => (await tx.get("c")) ?? tx.put("c", "3", { ttl: 60 }));
  await Promise.all(Array.from({ length: 20 }, claim));
  expect(await contents(db)).toBe("a=2 c=3");
  expect(await db.leases()).toHaveLength(1);
  await Promise.all([db.put("d", "", { ttl: 60 }), db.close()]);
});

test("the keys that a transaction writes with one ttl share a lease", async () => {
  const [db] = await twoHandles();
  await db.transact((tx) => [..."abc"].forEach((key) => void tx.put(key, "", { ttl: key === "b" ? 5 : 60 })));
  const leases = await Promise.all((await db.leases()).map((lease) => lease.timeToLive()));
  expect(leases.map(({ keys, grantedTtl }) => `${keys} ${grantedTtl}`)).toEqual(["b 5", "a,c 60"]);
});

test("await using revokes a lease", async () => {
  const [db] = await twoHandles();
  {
    await using lease = await db.lease(600);
    await using revoked = await db.lease(600);
    await db.put("k", "v", { lease: lease.id });
    await revoked.revoke();
  }
  expect(await contents(db)).toBe("");
});

test("the types reject what would throw", async () => {
  const [db] = await twoHandles();
  const keys = { prefix: "job/", start: "job/5" };
  const compare = { key: "a", createRevision: 0, value: "x" };
  // @ts-expect-error: a prefix and a start
  await expect(db.list(keys)).rejects.toThrow(TypeError);
  // @ts-expect-error: two targets
  await expect(db.txn({ compare: [compare] })).rejects.toThrow(TypeError);
  // @ts-expect-error: only put, update, and transact grant leases
  await expect(db.txn({ success: [{ put: "k", value: "v", ttl: 5 }] })).rejects.toThrow(TypeError);
});
