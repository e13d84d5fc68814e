import { describe, expect, test } from "vitest";
import { deferred } from "../src/deferred.ts";
import * as castaway from "../src/node/index.ts";
import { type Connect, type Loss, lossyNode, withEveryLoss } from "./lossy.ts";

const { LockLostError, OutcomeUnknownError } = castaway;
type Store = castaway.Store;

async function twoTabs(): Promise<[Store, Store]> {
  const connect = await lossyNode();
  return [await connect(), await connect()];
}

const plusOne = (n = "0") => String(Number(n) + 1);
const format = (kvs: castaway.KeyValue[]) => kvs.map(({ key, value }) => `${key}=${value}`).join(" ");
const contents = async (db: Store) => format((await db.list()).kvs);
const aborted = (signal: AbortSignal) =>
  new Promise((resolve) => (signal.aborted ? resolve(0) : signal.addEventListener("abort", resolve))).then(
    () => signal.reason,
  );

describe("importSnapshot with replace", () => {
  test("keeps the history, and reuses no revision of another store", async () => {
    const [db, other] = await twoTabs();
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
    const [db] = await twoTabs();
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
  type Live = (db: Store) => AsyncIterable<castaway.KeyValue[]>;

  /** The two keys always change together, and the reader must arrive at their last value. */
  const trial = (live: Live) => async (connect: Connect, loss: Loss) => {
    const [db, writer] = [await connect(loss), await connect()];
    let n = 0;
    const write = () => writer.txn({ success: ["a", "b"].map((put) => ({ put, value: String(n) })) });
    await write();
    loss.meanwhile = async () => {
      await write();
      await writer.compact((await write()).revision);
    };

    for await (const kvs of live(db)) {
      const value = kvs[0]?.value;
      expect(format(kvs)).toBe(`a=${value} b=${value}`);
      if (value === "3") return;
      if (Number(value) < n) continue;
      n++;
      await write();
    }
    expect.fail("the loop has ended");
  };

  test("survives a loss at every request", () => withEveryLoss(trial((db) => db.live({ prefix: "" }))));

  test("a list followed by a watch fails that test", async () => {
    async function* naive(db: Store) {
      const { kvs, revision } = await db.list();
      const copy = new Map(kvs.map((kv) => [kv.key, kv]));
      yield kvs;
      for await (const event of db.watch({ prefix: "" }, { from: revision + 1 })) {
        copy.set(event.key, event);
        if (event.endsRevision) yield [...copy.values()];
      }
    }
    await expect(withEveryLoss(trial(naive))).rejects.toThrow("CompactedError");
  });

  test("a slow reader gets the newest list, also after a restore", async () => {
    const [db, other] = await twoTabs();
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
    const [db] = await twoTabs();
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
  type Increment = (db: Store) => Promise<unknown>;
  const increment: Increment = (db) => db.transact(async (tx) => tx.put("n", plusOne(await tx.get("n"))));

  /** A rival makes the very same change during the loss, or takes the key away. Success must mean exactly once. */
  const trial = (increment: Increment, rivalAction: string, outcomes: string[] = []) => {
    return async (connect: Connect, loss: Loss) => {
      const [db, rival] = [await connect(loss), await connect()];
      let others = 0;
      if (rivalAction !== "takes") await rival.put("n", "0");
      loss.meanwhile = async () => {
        if (rivalAction === "increments") await rival.update("n", plusOne).then(() => others++);
        if (rivalAction === "takes") others -= (await rival.delete("n")).deleted;
      };

      const outcome = await increment(db).then(
        () => "success",
        (error) => error.name,
      );
      loss.deliver?.();
      await rival.put("fence", "");
      const applied = Number((await rival.get("n"))?.value ?? 0) - others;
      const allowed = { success: [1], OutcomeUnknownError: [0, 1], UnavailableError: [0] }[outcome as string];
      expect(allowed, `${outcome} after ${applied} changes`).toContain(applied);
      if (outcome !== "success") outcomes.push(`${loss.kind} ${loss.at}: ${outcome}`);
    };
  };

  test.for([
    ["transact", increment],
    ["update", (db) => db.update("n", plusOne)],
  ] as [string, Increment][])(
    "%s applies a change once, or says that it can't tell",
    async ([, increment]) => {
      await withEveryLoss(trial(increment, "increments"));
      await withEveryLoss(trial(increment, "takes"));
      const failures: string[] = [];
      await withEveryLoss(trial(increment, "waits", failures));
      expect(failures).toEqual(["reply 1: OutcomeUnknownError", "late 0: UnavailableError"]);
    },
  );

  test("naive versions fail that test", async () => {
    const ifUnknown = (then: Increment) => (db: Store) =>
      increment(db).catch((error) =>
        error instanceof OutcomeUnknownError ? then(db) : Promise.reject(error),
      );
    const readBack: Increment = async (db) => (await db.get("n"))?.value === "1" || increment(db);
    await expect(withEveryLoss(trial(ifUnknown(increment), "waits"))).rejects.toThrow("success after 2");
    await expect(withEveryLoss(trial(ifUnknown(readBack), "increments"))).rejects.toThrow("success after 0");
  });

  test("concurrent transfers see one revision and lose nothing", async () => {
    const tabs = await twoTabs();
    for (const key of "abc") await tabs[0].put(key, "100");
    let attempts = 0;
    const transfer = (_: unknown, i: number) =>
      tabs[i % 2]?.transact(async (tx) => {
        attempts++;
        const keys = [..."abcabc".slice(i % 3, (i % 3) + 3)] as [string, string, string];
        const values = [];
        for (const key of keys) values.push(Number(await tx.get(key)));
        expect(values.reduce((a, b) => a + b)).toBe(300);
        tx.put(keys[0], String(Number(values[0]) - 1));
        tx.put(keys[1], plusOne(await tx.get(keys[1])));
      });
    await Promise.all(Array.from({ length: 301 }, transfer));
    expect(await contents(tabs[0])).toBe("a=99 b=101 c=100");
    expect(attempts).toBeLessThan(3000);
  });

  test("two transactions that write different keys can't both rely on the other's absence", async () => {
    const [db] = await twoTabs();
    const claim = (mine: string, theirs: string) =>
      db.transact(async (tx) => (await tx.get(theirs)) ?? tx.put(mine, "x"));
    await Promise.all([claim("a", "b"), claim("b", "a")]);
    expect(await contents(db)).toBe("a=x");
  });

  test("starts again after a restore, even if the function swallows errors", async () => {
    const [db, other] = await twoTabs();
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

  test("reads its own writes, and writes nothing after an error or after its end", async () => {
    const [db] = await twoTabs();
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
  type Lock = (db: Store, work: (lock: { fence: castaway.Fence }) => Promise<unknown>) => Promise<unknown>;
  const lock: Lock = (db, work) => db.lock("l", { ttl: 600 }, work);

  /** The client waits for a rival, gets the lock once, and fails. That must leave nothing behind. */
  const trial = (lock: Lock) => async (connect: Connect, loss: Loss) => {
    const [db, rival] = [await connect(loss), await connect()];
    const steps: string[] = [];
    let waiting: Promise<unknown> | undefined;
    await lock(rival, async () => {
      waiting = lock(db, async ({ fence }) => {
        steps.push(`holds: ${(await rival.txn({ compare: [fence] })).succeeded}`);
        throw new Error("the work fails");
      }).catch((error) => steps.push(error.message));
      for (let i = 0; i < 20; i++) await rival.put("n", "");
      steps.push("rival");
    });

    await waiting;
    loss.deliver?.();
    await rival.delete("n");
    expect([...steps, await contents(rival)]).toEqual(["rival", "holds: true", "the work fails", ""]);
  };

  test("survives a loss at every request", () => withEveryLoss(trial(lock)));

  test("a key with a lease fails that test", async () => {
    const naive: Lock = async (db, work) => {
      const lease = await db.lease(600).catch(() => db.lease(600));
      for (;;) {
        const create = {
          compare: [{ key: "l", createRevision: 0 }],
          success: [{ put: "l", value: "", lease: lease.id }],
        };
        const { succeeded, revision } = await db.txn(create);
        if (succeeded) return work({ fence: { key: "l", createRevision: revision } }).finally(lease.revoke);
        for await (const _ of db.watch("l", { from: revision + 1 })) break;
      }
    };
    await expect(withEveryLoss(trial(naive))).rejects.toThrow(/"request" at call [1-9]/);
  });

  test("has one holder at a time, with rising tokens, and tabs take turns", async () => {
    const tabs = await twoTabs();
    const [tokens, order]: [number[], number[]] = [[], []];
    const hold = (tab: number) =>
      tabs[tab]?.lock("a/b", { ttl: 600 }, async ({ fence }) => {
        const n = (await tabs[0].get("n"))?.value;
        await tabs[0].lock("a", { ttl: 600 }, () => tabs[0].put("n", plusOne(n)));
        tokens.push(fence.createRevision);
        order.push(tab);
      });
    await Promise.all(Array.from({ length: 100 }, (_, i) => hold(Number(i >= 50))));
    expect(await contents(tabs[0])).toBe("n=100");
    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
    expect(order.join("")).toBe("01".repeat(50));
    expect(await tabs[0].leases()).toEqual([]);
  });

  test.for(["a revocation", "a restore"])(
    "after %s, the holder is told, and its writes fail",
    async (cause) => {
      const [db, other] = await twoTabs();
      await db.lock("l", { ttl: 600 }, async ({ signal, fence }) => {
        await db.update("n", plusOne, { fence });
        if (cause === "a restore")
          await other.importSnapshot(await other.exportSnapshot(), { replace: true });
        else await (await other.leases())[0]?.revoke();

        await expect(db.update("n", plusOne, { fence })).rejects.toThrow(LockLostError);
        await expect(db.transact((tx) => tx.get("n"), { fence })).rejects.toThrow(LockLostError);
        expect(await aborted(signal)).toBeInstanceOf(LockLostError);
      });
      expect(await contents(db)).toBe("n=1");
    },
  );

  test("a snapshot doesn't bring back a lock", async () => {
    const [db] = await twoTabs();
    const [backup, fence] = await db.lock(
      "l",
      { ttl: 600 },
      async ({ fence }) => [await db.exportSnapshot(), fence] as const,
    );
    await db.importSnapshot(backup, { replace: true });
    expect(await contents(db)).toBe("");
    expect(await db.lock("l", { ttl: 600 }, (next) => next.fence.createRevision)).toBeGreaterThan(
      fence.createRevision,
    );
  });

  test("an abort ends the wait, even if its reason looks like a lost response", async () => {
    const [db] = await twoTabs();
    const signal = AbortSignal.abort(new castaway.UnavailableError("elsewhere"));
    await expect(db.live({ prefix: "" }, { signal }).next()).rejects.toThrow("elsewhere");
    await expect(db.lock("l", { ttl: 600, signal }, () => {})).rejects.toThrow("elsewhere");
  });

  test("a holder that is cut off gives up by itself, and the next one gets the lock", async () => {
    const connect = await lossyNode();
    const [reconnect, cutOff] = [deferred<void>(), deferred<void>()];
    const loss: Loss = {
      kind: "request",
      at: Infinity,
      meanwhile: () => Promise.all([cutOff.resolve(), reconnect.promise]),
    };
    const [db, other] = [await connect(loss), await connect()];
    await db.lock("l", { ttl: 2 }, async ({ signal, fence }) => {
      loss.at = 0;
      await cutOff.promise;
      const token = await other.lock("l", { ttl: 600 }, (next) => next.fence.createRevision);
      expect(token).toBeGreaterThan(fence.createRevision);
      expect(await aborted(signal)).toBeInstanceOf(LockLostError);
      reconnect.resolve();
    });
  });

  test("a waiter whose lease ends joins again, and one that is aborted leaves", async () => {
    const [db, other] = await twoTabs();
    const queued = async (count: number) => {
      for await (const queue of db.live({ prefix: "castaway/lock/" })) if (queue.length === count) return queue;
      return [];
    };
    const abort = new AbortController();
    await db.lock("l", { ttl: 600 }, async () => {
      const waiting = other.lock("l", { ttl: 600, signal: abort.signal }, () =>
        expect.fail("it has the lock"),
      );
      const [, { lease } = expect.fail()] = (await queued(2)).sort(
        (a, b) => a.createRevision - b.createRevision,
      );
      await (await db.leases()).find(({ id }) => id === lease)?.revoke();
      await queued(2);
      abort.abort("enough");
      await expect(waiting).rejects.toBe("enough");
      expect((await db.list({ prefix: "castaway/lock/" })).count).toBe(1);
    });
  });

  test("an aborted holder keeps the lock until it returns, and closing the store ends a wait", async () => {
    const [db, other] = await twoTabs();
    const abort = new AbortController();
    await db.lock("l", { ttl: 600, signal: abort.signal }, async ({ signal, fence }) => {
      abort.abort("enough");
      expect(signal.reason).toBe("enough");
      const waiting = other.lock("l", { ttl: 600 }, () => {}).catch(String);
      for (let i = 0; i < 10; i++) await db.update("n", plusOne, { fence });
      await other.close();
      expect(await waiting).toBe("UnavailableError: the store is closed");
    });
  });
});

test("ttl gives a key a lease, which later updates leave alone", async () => {
  const [db] = await twoTabs();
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
  const [db] = await twoTabs();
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
  const [db] = await twoTabs();
  await db.transact((tx) => [..."abc"].forEach((key) => void tx.put(key, "", { ttl: key === "b" ? 5 : 60 })));
  const leases = await Promise.all((await db.leases()).map((lease) => lease.timeToLive()));
  expect(leases.map(({ keys, grantedTtl }) => `${keys} ${grantedTtl}`)).toEqual(["b 5", "a,c 60"]);
});

test("await using revokes a lease", async () => {
  const [db] = await twoTabs();
  {
    await using lease = await db.lease(600);
    await using revoked = await db.lease(600);
    await db.put("k", "v", { lease: lease.id });
    await revoked.revoke();
  }
  expect(await contents(db)).toBe("");
});

test("the types reject what would throw", async () => {
  const [db] = await twoTabs();
  const keys = { prefix: "job/", start: "job/5" };
  const compare = { key: "a", createRevision: 0, value: "x" };
  // @ts-expect-error: a prefix and a start
  await expect(db.list(keys)).rejects.toThrow(TypeError);
  // @ts-expect-error: two targets
  await expect(db.txn({ compare: [compare] })).rejects.toThrow(TypeError);
  // @ts-expect-error: only put, update, and transact grant leases
  await expect(db.txn({ success: [{ put: "k", value: "v", ttl: 5 }] })).rejects.toThrow(TypeError);
});
