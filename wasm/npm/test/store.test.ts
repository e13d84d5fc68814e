import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import * as castaway from "../src/node/index.ts";

const stores: castaway.Store[] = [];

async function open(options?: castaway.OpenOptions) {
  stores.push(await castaway.open(undefined, options));
  return stores.at(-1) as castaway.Store;
}

afterEach(() => Promise.all(stores.splice(0).map((db) => db.close())));

async function take<T>(events: AsyncIterator<T>, count: number): Promise<T[]> {
  const list: T[] = [];
  while (list.length < count) list.push((await events.next()).value);
  return list;
}

test("puts, gets, deletes and historical reads", async () => {
  const db = await open();
  expect(await db.put("a", "1")).toEqual({ type: "put", revision: 2 });
  await db.put("a", "");
  const a = { key: "a", createRevision: 2 };
  expect(await db.get("a")).toEqual({ ...a, value: "", modRevision: 3, version: 2 });
  expect(await db.delete("a")).toEqual({ type: "delete", revision: 4, deleted: 1 });
  expect(await db.get("a")).toBeUndefined();
  expect(await db.get("a", { revision: 2 })).toEqual({ ...a, value: "1", modRevision: 2, version: 1 });
  await expect(db.get("a", { revision: 5 })).rejects.toThrow(castaway.FutureRevisionError);
  expect((await db.status()).compactedRevision).toBe(0);
  await db.compact(3);
  await expect(db.get("a", { revision: 2 })).rejects.toMatchObject({
    name: "CompactedError",
    compactedRevision: 3,
  });
  expect(await db.status()).toMatchObject({ revision: 4, compactedRevision: 3, quota: 256 << 20 });
});

test("ranges", async () => {
  const db = await open();
  for (const key of ["b/2", "a", "b/1", "b0", "é"]) await db.put(key, key);
  const keys = async (...args: Parameters<typeof db.list>) =>
    (await db.list(...args)).kvs.map((kv) => kv.key);
  expect(await keys()).toEqual(["a", "b/1", "b/2", "b0", "é"]);
  expect(await keys({ prefix: "b/" })).toEqual(["b/1", "b/2"]);
  expect(await keys({ start: "b/2" })).toEqual(["b/2", "b0", "é"]);
  expect(await keys({ start: "", end: "b/2" })).toEqual(["a", "b/1"]);
  expect(await keys({ prefix: "b" }, { descending: true })).toEqual(["b0", "b/2", "b/1"]);
  expect(await keys({ prefix: "b" }, { sortBy: "modRevision" })).toEqual(["b/2", "b/1", "b0"]);
  expect(await db.list({ prefix: "b" }, { limit: 1, keysOnly: true })).toMatchObject({
    kvs: [{ key: "b/1", value: "" }],
    count: 3,
    more: true,
  });
  expect((await db.delete({ prefix: "b/" })).deleted).toBe(2);
});

test("bytes are kept exactly, and never garbled into a string", async () => {
  const db = await open();
  const key = Buffer.from([1, 0xff, 0xff]);
  await db.put(key, Uint8Array.of(0, 0x80));
  await db.put(Uint8Array.of(2), "\ufeff😀");
  const { kvs } = await db.bytes.list({ prefix: key.subarray(0, 2) });
  expect(kvs).toMatchObject([{ key: Uint8Array.from(key), value: Uint8Array.of(0, 0x80) }]);
  expect([...key]).toEqual([1, 0xff, 0xff]);
  expect((await db.get("\x02"))?.value).toBe("\ufeff😀");
  await expect(db.get(key)).rejects.toThrow(castaway.EncodingError);
  await expect(db.watch(key, { from: 1 }).next()).rejects.toThrow(castaway.EncodingError);
});

test("a result shares its buffer with nothing else", async () => {
  const db = await open();
  await db.put("key", "value");
  const results = [
    (await db.bytes.get("key"))?.value,
    (await take(db.bytes.watch("key", { from: 1 }), 1))[0]?.value,
    (await db.bytes.iterate().next()).value?.value,
    await db.exportSnapshot(),
  ];
  for (const bytes of results) expect(bytes?.buffer.byteLength).toBe(bytes?.length ?? "a result");
});

test("iterate yields each key of one revision once, whatever is written meanwhile", async () => {
  const db = await open({ history: 5000 });
  // A key is followed by itself with a zero byte, so that some page ends between the two.
  const keys = Array.from({ length: 900 }, (_, i) => `k${1000 + Math.floor(i / 3)}${"\0".repeat(i % 3)}`);
  await Promise.all(["a", "l", ...keys].map((key, i) => db.put(key, "v".repeat(i % 50 ? 1 : 600_000))));
  const want = (await db.list({ prefix: "k" })).kvs;
  const found = [];
  for await (const kv of db.iterate({ prefix: "k" })) {
    if (found.push(kv) === 1) await db.delete({ prefix: "k" });
  }
  expect(found.map((kv) => kv.key)).toEqual(keys);
  expect(found).toEqual(want);

  const rest = db.bytes.iterate(undefined, { keysOnly: true });
  expect((await rest.next()).value).toMatchObject({ key: Uint8Array.of(97), value: new Uint8Array() });
  await db.compact((await db.put("m", "")).revision);
  await expect(rest.next()).rejects.toThrow(castaway.CompactedError);
  expect((await db.iterate({ prefix: "none" }).next()).done).toBe(true);
});

test("a caller may reuse its arguments as soon as a call returns", async () => {
  const db = await open();
  for (const key of ["a/1", "b/1"]) await db.put(key, "old");

  const buffer = Buffer.from("a/1");
  const range = { prefix: buffer };
  const options = { revision: 3, keysOnly: false };
  const watchOptions = { from: 2 };
  const results = [
    db.get(buffer),
    db.list(range, options).then(({ kvs }) => kvs[0]),
    db.update(buffer, (value) => `${value}er`).then(() => db.get("a/1", { revision: 4 })),
  ];
  const iterators = [db.iterate(range, options), db.watch(range, watchOptions)];
  buffer.write("b");
  range.prefix = Buffer.from("c");
  Object.assign(options, { revision: 1, keysOnly: true });
  watchOptions.from = 4;

  const firsts = iterators.map(async (iterator) => (await iterator.next()).value);
  const found = await Promise.all([...results, ...firsts]);
  expect(found).toMatchObject(["old", "old", "older", "old", "old"].map((value) => ({ key: "a/1", value })));
});

const loops: Record<string, (db: castaway.Store, key: string, value: Uint8Array) => Promise<unknown>> = {
  deletes: (db, key) => db.delete(key),
  shrinks: (db, key) => db.put(key, ""),
  "writes and deletes": (db, key, value) => Promise.all([db.put(key, value), db.delete(key)]),
};

async function openWithDocuments(count: number) {
  const [db, value] = [await open(), new Uint8Array(200_000)];
  await Promise.all(Array.from({ length: count }, (_, i) => db.put(`doc/${i}`, value)));
  return { db, value };
}

test.for(Object.entries(loops))("a loop that %s each key finishes", async ([, change]) => {
  const { db, value } = await openWithDocuments(100);
  let visited = 0;
  for await (const { key } of db.iterate({ prefix: "doc/" })) {
    await change(db, key, value);
    visited++;
  }
  expect(visited).toBe(100);
  await db.put("k", "");
  expect((await db.status()).size).toBeLessThan(8 << 20);
});

test("iterate keeps deleted keys until its own loop is left", async () => {
  const { db } = await openWithDocuments(60);
  const [first, second] = [db.iterate(), db.iterate()];
  await Promise.all([first.next(), second.next()]);
  await db.delete({ prefix: "" });

  for (const iterator of [first, second]) {
    await db.put("k", "");
    expect((await take(iterator, 10)).at(-1)?.value).toHaveLength(200_000);
    await iterator.return();
  }
  await db.put("k", "");
  expect((await db.status()).size).toBeLessThan(8 << 20);
});

test("a snapshot fills a new store, with history and leases", async () => {
  const [old, db] = [await open(), await open()];
  await old.put("a", "1");
  await old.put("a", "2".repeat(1 << 20), { lease: (await old.lease(1000)).id });
  for (let i = 0; i < 5; i++) await old.put(`b${i}`, "3".repeat(1 << 20));
  const snapshot = await old.exportSnapshot();

  const watch = db.watch("a", { from: 1 });
  await expect(db.importSnapshot(snapshot.subarray(0, 9000))).rejects.toThrow(castaway.InvalidRequestError);
  await expect(db.importSnapshot("text" as never)).rejects.toThrow(TypeError);
  await expect(db.importSnapshot(snapshot, { replace: true, exactCopy: true })).rejects.toThrow(TypeError);
  const imported = db.importSnapshot(snapshot.buffer, { exactCopy: true });
  const [, later] = await Promise.all([imported, db.put("c", "4")]);
  expect(later).toEqual(await old.put("c", "4"));
  expect(await db.list()).toEqual(await old.list());
  expect((await take(watch, 2)).map((event) => event.modRevision)).toEqual([2, 3]);
  expect(await db.leases()).toHaveLength(1);
  await expect(db.importSnapshot(snapshot)).rejects.toThrow("only be imported into a new store");
});

test("each comparison can succeed and fail", async () => {
  const db = await open();
  const lease = await db.lease(600);
  await db.put("k", "l");
  await db.put("j", "");
  await db.put("k", "m", { lease: lease.id });
  const targets = {
    value: ["l", "m", "n"],
    version: [1, 2, 3],
    createRevision: [1, 2, 3],
    modRevision: [3, 4, 5],
    lease: [-1n, 0n, 1n].map((offset) => String(BigInt(lease.id) + offset)),
  };
  const outcomes = { "=": "010", "!=": "101", ">": "100", "<": "001" };
  for (const [target, operands] of Object.entries(targets)) {
    for (const [is, want] of Object.entries(outcomes)) {
      const compare = operands.map((operand) => ({ key: "k", is, [target]: operand }) as castaway.Compare);
      const results = await Promise.all(compare.map((c) => db.txn({ compare: [c] })));
      expect(results.map((r) => Number(r.succeeded)).join(""), `${target} ${is}`).toBe(want);
    }
  }
  expect((await db.txn({ compare: [{ key: { prefix: "" }, is: "<", modRevision: 4 }] })).succeeded).toBe(
    false,
  );
});

test("a transaction executes one branch", async () => {
  const db = await open();
  await db.put("old", "1");
  const txn: castaway.Transaction = {
    compare: [{ key: "k", createRevision: 0 }],
    success: [{ put: "k", value: "v" }, { delete: "old" }, { success: [{ get: "k" }] }],
    failure: [{ get: "old" }],
  };
  expect(await db.txn(txn)).toMatchObject({
    succeeded: true,
    revision: 3,
    responses: [{ type: "put" }, { deleted: 1 }, { revision: 3, responses: [{ kvs: [{ value: "v" }] }] }],
  });
  expect(await db.txn(txn)).toMatchObject({ succeeded: false, revision: 3, responses: [{ kvs: [] }] });
});

test("nested transactions write more than 128 keys in one revision", async () => {
  const db = await open();
  const nested = (puts: number) => ({
    success: Array.from({ length: 64 }, (_, i) => ({
      success: Array.from({ length: puts }, (_, j) => ({ put: `${i}/${j}`, value: "" })),
    })),
  });
  await expect(db.txn(nested(65))).rejects.toThrow("too many operations");
  await db.txn(nested(64));
  expect(await db.list(undefined, { limit: 1 })).toMatchObject({ revision: 2, count: 4096 });
});

test("concurrent updates lose nothing, and keep the lease", async () => {
  const db = await open();
  const lease = await db.lease(600);
  await db.put("n", "0", { lease: lease.id });
  await Promise.all(Array.from({ length: 30 }, () => db.update("n", async (n) => String(Number(n) + 1))));
  expect(await db.get("n")).toMatchObject({ value: "30", lease: lease.id });
  expect(await db.update("new", (value) => `${value}`)).toEqual({ revision: 33, value: "undefined" });
  await expect(db.update("n", () => Promise.reject(new Error("no")))).rejects.toThrow("no");
});

test("update gives its lease only to a key that it creates", async () => {
  const db = await open();
  const [first, second] = [await db.lease(600), await db.lease(600)];
  const append = (value = "") => `${value}x`;
  await db.update("k", append, { lease: first.id });
  await db.update("k", append, { lease: second.id });
  expect(await db.get("k")).toMatchObject({ value: "xx", lease: first.id });

  const expireFirst = async (value?: string) => (value ? first.revoke().then(() => value) : "new");
  await db.update("k", expireFirst, { lease: second.id });
  expect(await db.get("k")).toMatchObject({ value: "new", lease: second.id });

  await db.put("k", "");
  await db.update("k", append, { lease: second.id });
  expect(await db.get("k")).not.toHaveProperty("lease");
  await expect(db.update("k", append, { lease: second as never })).rejects.toThrow(TypeError);
  await expect(db.update("new", append, { lease: first.id })).rejects.toThrow(castaway.LeaseNotFoundError);
});

test("updates of one key take turns, but none can block the others", async () => {
  const db = await open();
  let calls = 0;
  const append = (value = "") => `${value}${++calls % 10}`;
  const aborted = db.update("k", append, { signal: AbortSignal.abort() }).catch(() => {});
  await Promise.all([aborted, ...Array.from({ length: 400 }, () => db.update("k", append))]);
  expect(calls).toBe(400);

  void db.bytes.update("k", () => new Promise<string>(() => {}));
  const { value } = await db.update("k", async (value) => {
    if (calls === 400) await db.update("k", append);
    return append(value);
  });
  expect(value).toHaveLength(402);
});

test("writes that are not awaited start in order", async () => {
  const db = await open();
  const results = await Promise.all(Array.from({ length: 3000 }, (_, i) => db.put("k", String(i))));
  expect(results.map((r) => r.revision)).toEqual(results.map((_, i) => i + 2));
});

test("leases", async () => {
  const db = await open();
  const [long, short] = [await db.lease(6000), await db.lease(600)];
  const events = db.watch({ prefix: "" }, { previous: true });
  await db.txn({
    success: [
      { put: "long", value: "1", lease: long.id },
      { put: "short", value: "2", lease: short.id },
    ],
  });
  const stop = new AbortController();
  const renewing = long.keepAliveUntil(stop.signal);
  // A laptop wakes up: only the wall clock has moved.
  const clock = vi.spyOn(Date.prototype, "getTime").mockImplementation(() => Date.now() + 600_000);
  onTestFinished(() => clock.mockRestore());
  expect(await db.get("short")).toBeUndefined();
  expect((await take(events, 3))[2]).toMatchObject({
    type: "delete",
    key: "short",
    previous: { value: "2" },
  });
  stop.abort();
  await renewing;
  expect((await db.leases()).map((lease) => lease.id)).toEqual([long.id]);
  expect(await long.keepAlive()).toBe(6000);
  expect(await long.timeToLive()).toMatchObject({ grantedTtl: 6000, keys: ["long"] });
  await long.revoke();
  expect(await db.get("long")).toBeUndefined();
  const forEver = new AbortController().signal;
  for (const call of [short.keepAlive(), short.keepAliveUntil(forEver), long.timeToLive(), long.revoke()].map(
    (p) => p.catch((error) => error),
  )) {
    expect(await call).toBeInstanceOf(castaway.LeaseNotFoundError);
  }
});

test("a watch that is not read misses nothing", async () => {
  const db = await open();
  const events = db.watch("k");
  await Promise.all(Array.from({ length: 2000 }, (_, i) => db.put("k", String(i))));
  expect((await take(events, 2000)).map((e) => e.modRevision)).toEqual(
    Array.from({ length: 2000 }, (_, i) => i + 2),
  );
});

test("unread events wait in the history, so a compaction ends the watch after those that were sent", async () => {
  const db = await open();
  const events = db.watch("k");
  for (let i = 0; i < 3000; i++) await db.put("k", "v".repeat(4000));
  await db.compact(3000);
  const revisions: number[] = [];
  const read = async () => {
    for await (const event of events) if (revisions.push(event.modRevision) === 3000) break;
  };
  await expect(read()).rejects.toThrow(castaway.CompactedError);
  expect(revisions).toEqual(revisions.map((_, i) => i + 2));
});

test("keepAliveUntil renews a lease until it is gone", async () => {
  const db = await open();
  const lease = await db.lease(2);
  const keepAlive = lease.keepAlive.bind(lease);
  let renewals = 0;
  lease.keepAlive = async () => {
    if (++renewals === 2) await lease.revoke();
    return keepAlive();
  };
  await expect(lease.keepAliveUntil(new AbortController().signal)).rejects.toThrow(
    castaway.LeaseNotFoundError,
  );
});

test("the ends of a watch", async () => {
  const db = await open();
  await db.put("k", "1");
  await db.put("k", "2");
  for await (const event of db.watch("k", { from: 3 })) {
    expect(event).toMatchObject({ type: "put", value: "2" });
    break;
  }
  await db.compact(3);
  await expect(db.watch("k", { from: 2 }).next()).rejects.toThrow(castaway.CompactedError);
  await expect(db.watch({ start: "b", end: "a" }).next()).rejects.toThrow(castaway.InvalidRequestError);

  const abort = new AbortController();
  const [aborted, returned, closed] = [db.watch("k", { signal: abort.signal }), db.watch("k"), db.watch("k")];
  const waiting = Promise.allSettled([aborted.next(), returned.next(), closed.next()]);
  abort.abort("enough");
  await returned.return();
  await db.close();
  expect(await waiting).toMatchObject([
    { reason: "enough" },
    { value: { done: true } },
    { value: { done: true } },
  ]);
});

/** Writes three revisions, each with two keys that begin with "a", and then one that does not. */
async function openWithTransactions(value: (key: string, revision: number) => castaway.Data = () => "") {
  const db = await open();
  for (const revision of [2, 3, 4]) {
    await db.txn({ success: ["a1", "a2", "b"].map((put) => ({ put, value: value(put, revision) })) });
  }
  return db;
}

/** Reads a watch to its end, and describes its events and its error. */
async function describeWatch(watch: castaway.Watch, onEvent: (text: string) => unknown = () => {}) {
  const texts: string[] = [];
  try {
    for await (const { key, modRevision, endsRevision } of watch) {
      texts.push(`${key}@${modRevision}${endsRevision ? "." : ""}`);
      await onEvent(`${key}@${modRevision}`);
    }
  } catch (error) {
    texts.push((error as Error).name);
  }
  return texts.join(" ");
}

test.for(["a1@3", "a2@3"])("a watch that is canceled at %s ends with that revision", async (last) => {
  const db = await openWithTransactions();
  const abort = new AbortController();
  const aborted = db.watch({ prefix: "a" }, { from: 2, signal: abort.signal });
  const returned = db.watch({ prefix: "a" }, { from: 2 });
  const closed = db.watch({ prefix: "a" }, { from: 2 });

  const events = "a1@2 a2@2. a1@3 a2@3.";
  expect(await describeWatch(aborted, (text) => text === last && abort.abort())).toBe(`${events} AbortError`);
  expect(await describeWatch(returned, (text) => text === last && returned.return())).toBe(events);
  expect(await describeWatch(closed, (text) => text === last && db.close())).toMatch(/a2@[34]\.$/);
});

test.for(["a1", "a2"])("a watch that can't decode %s ends before that revision", async (invalid) => {
  const db = await openWithTransactions((key, revision) =>
    key === invalid && revision === 3 ? Uint8Array.of(0xff) : "",
  );
  expect(await describeWatch(db.watch({ prefix: "a" }, { from: 2 }))).toBe("a1@2 a2@2. EncodingError");
});

test("an aborted write has an unknown outcome only once it is sent", async () => {
  const db = await open();
  await expect(db.put("a", "1", { signal: AbortSignal.abort("early") })).rejects.toBe("early");
  const abort = new AbortController();
  const { signal } = abort;
  const calls = Promise.allSettled([
    db.put("b", "1", { signal }),
    db.txn({ failure: [{ success: [{ delete: "c" }] }] }, { signal }),
    db.txn({ success: [{ get: "c" }] }, { signal }),
  ]);
  abort.abort("late");
  const unknown = { reason: { name: "OutcomeUnknownError", cause: "late" } };
  expect(await calls).toMatchObject([unknown, unknown, { reason: "late" }]);
  expect(await db.get("a")).toBeUndefined();
});

test("history is limited by its size, unless it is to be kept", async () => {
  for (const history of [undefined, 30, Infinity]) {
    const db = await open({ history });
    for (let i = 0; i < 100; i++) await db.put("k", "v");
    expect((await db.status()).compactedRevision).toBe(0);

    for (let i = 0; i < 110; i++) await db.put("k", new Uint8Array(500_000));
    const { revision, compactedRevision } = await db.status();
    expect(compactedRevision > 0, `history: ${history}`).toBe(history !== Infinity);
    expect(revision - compactedRevision).toBeGreaterThanOrEqual(history === 30 ? 30 : 1);
  }
});

test("after a full quota, reads and deletions work, and then writes", async () => {
  const db = await open({ quota: 100_000 });
  const value = "v".repeat(30_000);
  for (const key of "abc") await db.put(key, value);
  await expect(db.put("d", value)).rejects.toThrow(castaway.NoSpaceError);
  expect((await db.list()).count).toBe(3);
  await db.delete("a");
  await db.reclaimSpace();
  await db.put("d", value);
});

test("close waits for pending writes, and refuses new ones", async () => {
  const db = await open();
  const [put] = await Promise.all([db.put("k", "v"), db.close(), db.close()]);
  expect(put.revision).toBe(2);
  await expect(db.put("k", "v")).rejects.toThrow(castaway.UnavailableError);
});

test("nothing waits on after an abort or a close", async () => {
  const db = await open();
  const abort = new AbortController();
  const stuck = () => new Promise<string>(() => abort.abort("enough"));
  await expect(db.update("k", stuck, { signal: abort.signal })).rejects.toBe("enough");
  const renewing = (await db.lease(86_400)).keepAliveUntil(new AbortController().signal);
  await Promise.all([expect(renewing).rejects.toThrow("closed"), db.close()]);
});

test("polling lets timers run", async () => {
  const db = await open();
  setTimeout(() => db.put("ready", ""), 0);
  for (let polls = 0; !(await db.get("ready")); polls++) expect(polls).toBeLessThan(100_000);
});

test("results survive JSON, and everything works behind a deep proxy like Vue's", async () => {
  const reactive = <T>(value: T): T =>
    typeof value === "object" && value
      ? new Proxy(value, { get: (...args) => reactive(Reflect.get(...args)) })
      : value;
  const db = reactive(await open());
  const [lease, watch] = [reactive(await db.lease(600)), reactive(db.watch({ prefix: "" }, { from: 2 }))];
  await db.put("leased", "v", { lease: JSON.parse(JSON.stringify(lease)).id });
  await db.bytes.put("plain", "v");
  expect((await lease.timeToLive()).keys).toEqual(["leased"]);
  const results = [await db.list(), ...(await take(watch, 2))];
  expect(JSON.parse(JSON.stringify(results))).toStrictEqual(results);
  expect(results.slice(1).map((event) => "lease" in event && event.lease)).toEqual([lease.id, false]);
});

test("await using ends a watch and closes a store", async () => {
  const db = await open();
  const watch = db.watch("k");
  {
    await using _ = watch;
  }
  await db.put("k", "v");
  expect((await watch.next()).done).toBe(true);
  {
    await using _ = db;
    await using _again = db.bytes;
  }
  await expect(db.get("k")).rejects.toThrow(castaway.UnavailableError);
});

test("invalid arguments change nothing", async () => {
  // biome-ignore lint/suspicious/noExplicitAny: as in JavaScript
  const db: any = await open();
  const cyclic = { success: [] as unknown[] };
  cyclic.success.push(cyclic);
  const put = [{ put: "k", value: "v" }];
  const cases: [() => Promise<unknown>, string][] = [
    [() => db.put("k", 1), "value: expected a string or a Uint8Array, found 1"],
    [() => db.put("k", "\ud800"), "lone surrogates"],
    [() => db.put("", "v"), "key is not provided"],
    [() => db.put("k", "v", { lease: 1 }), "lease: expected a lease ID"],
    [() => db.put("k", "v", { lease: "1" }), "lease not found"],
    [() => db.put("k", "v", { lease: String(2n ** 63n) }), "lease: expected a lease ID"],
    [() => db.put("k", "v", { TTL: 5 }), 'only the fields lease, ttl, signal, found "TTL"'],
    [() => db.put("k", new Uint8Array(2 << 20)), "too large: the limit is 1.5 MiB"],
    [() => db.put("k", new Uint8Array(20 << 20)), "too large: the limit is 1.5 MiB"],
    [() => db.get({ prefix: "k" }), "key: expected a string"],
    [() => db.get("k", { revision: 0 }), "revision: expected a whole number of at least 1"],
    [() => db.list("k"), "expected {prefix}"],
    [() => db.iterate("k").next(), "expected {prefix}"],
    [() => db.delete({ prefix: undefined }), "prefix: expected a string"],
    [() => db.delete({}), "expected a key, {prefix} or {start, end}"],
    [() => db.delete({ start: "a", end: "\0" }), "end: expected"],
    [() => db.delete({ start: "a", stop: "b" }), 'found "stop"'],
    [() => db.txn({ if: [{ key: "k", version: 1 }], success: put }), 'found "if"'],
    [() => db.txn({ compare: [{ key: "k", modRevision: undefined }], success: put }), "found undefined"],
    [() => db.txn({ compare: [{ key: "k", version: 0, value: "" }], success: put }), "exactly one of"],
    [() => db.txn({ compare: [{ key: "k", is: ">=", version: 0 }], success: put }), "is: expected one of"],
    [() => db.txn({ compare: { key: "k", version: 1 }, success: put }), "compare: expected an array"],
    [() => db.txn({ success: [...put, ...put] }), "duplicate key"],
    [() => db.txn(Promise.resolve({ success: put })), "found a promise"],
    [() => db.txn({ success: [Promise.resolve()] }), "found a promise"],
    [() => db.txn(cyclic), "nested more than"],
    [() => db.update("k", () => {}), "value: expected a string"],
    [() => db.txn({ success: Array(129).fill({ get: "k" }) }), "are limited to 128 items"],
    [() => db.lease(9e9 + 1), "the maximum is 9000000000 seconds"],
    [() => db.lease(0.5), "ttl: expected a whole number"],
    [() => castaway.open(""), "open: expected the path"],
    [() => castaway.open(undefined, { quota: 2 ** 32 }), "quota: expected at most"],
  ];
  for (const [call, message] of cases) await expect(call(), String(call)).rejects.toThrow(message);
  expect((await db.status()).revision).toBe(1);
});
