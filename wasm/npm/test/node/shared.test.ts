// Several calls of open for one directory.
import { cpSync, symlinkSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "vitest";
import { LockLostError, open, type Store, UnavailableError } from "../../src/node/index.ts";
import { testArchive } from "../install.ts";
import { Project } from "./project.ts";

const project = new Project([testArchive]);
afterAll(() => project.remove());

test("concurrent openers share a new directory by any of its paths, and the last one unlocks it", async () => {
  const dir = project.path("paths");
  symlinkSync(dir, project.path("link"));
  symlinkSync(project.root, project.path("parent"));
  const paths = [dir, `${dir}/`, path.relative(".", dir), project.path("link"), project.path("parent/paths")];
  const stores = await Promise.all(paths.map((name) => open(name)));
  const puts = await Promise.all(stores.map((db) => db.put("k", "v")));
  expect(puts.map((put) => put.revision)).toEqual([2, 3, 4, 5, 6]);

  await Promise.all(stores.map((db) => db.close()));
  expect(project.evaluate(`console.log((await (await open("paths")).get("k")).version)`)).toBe("5\n");
});

test("closing a store ends only its own watches and renewals", async () => {
  const [a, b] = [await open(project.path("closing")), await open(project.path("closing"))];
  const [watchA, watchB] = [a.watch("k"), b.watch("k")];
  const lease = await a.lease(6000);
  const renewing = lease.keepAliveUntil(new AbortController().signal);
  await Promise.all([a.close(), a.close(), expect(renewing).rejects.toThrow(UnavailableError)]);

  await b.put("k", "v", { lease: lease.id });
  expect((await watchA.next()).done).toBe(true);
  expect((await watchB.next()).value?.value).toBe("v");
  await b.close();
});

test("a lock doesn't outlive its process", () => {
  const lock = (work: string) =>
    project.evaluate(`const db = await open("killed");
      console.log(await db.lock("l", { ttl: 600, ifAvailable: true }, ${work}));`);
  lock("() => process.exit()");
  expect(lock(`() => "free"`)).toBe("free\n");
});

test("a function that outlasts its handle keeps the lock when the directory is reopened", async () => {
  const dir = project.path("outlasting");
  const tryLock = (db: Store) => db.lock("l", { ttl: 600, ifAvailable: true }, () => "free");
  const first = await open(dir);
  let second!: Store;
  const holding = first.lock("l", { ttl: 600 }, async () => {
    await first.close();
    second = await open(dir);
    expect(await tryLock(second)).toBeUndefined();
  });
  await expect(holding).rejects.toThrow(LockLostError);
  expect(await second.lock("l", { ttl: 600 }, () => "free")).toBe("free");
  await second.close();
});

test("the watch of a closed store does not keep the process alive", () => {
  const script = `const [a, b] = [await open("idle"), await open("idle")];
    a.watch("k");
    await a.close();`;
  expect(project.evaluate(script)).toBe("");
});

test("a directory can be opened while it is being closed", async () => {
  let db = await open(project.path("reopened"));
  for (const pause of [() => {}, () => new Promise(setImmediate)]) {
    await db.put("k", "v");
    const closed = db.close();
    await pause();
    [db] = await Promise.all([open(project.path("reopened")), closed]);
  }
  expect((await db.get("k"))?.version).toBe(2);
  await db.close();
});

test("all openers must have the same options", async () => {
  const dir = project.path("options");
  const db = await open(dir);
  for (const options of [{ quota: 1000 }, { history: 10_000 }, { noSync: true }] as const) {
    await expect(open(dir, options)).rejects.toThrow("with other options");
  }
  await (await open(dir, { noSync: false, allowUnlocked: true, persist: false })).close();
  await db.close();
  await (await open(dir, { quota: 1000 })).close();
});

test("two copies of the package share a store, its failure, and the classes of errors", () => {
  cpSync(project.path("node_modules/castaway"), project.path("node_modules/copy"), { recursive: true });
  const script = `import * as copy from "copy";
    import { rmSync } from "node:fs";
    const [a, b] = await Promise.all([open("copies"), copy.open("copies")]);
    await a.put("k", "v");
    console.log((await b.get("k")).value);

    const error = await a.compact(9).catch((error) => error);
    const classes = [copy.StoreError, copy.FutureRevisionError, copy.LockedError, class extends copy.StoreError {}];
    console.log(classes.map((type) => error instanceof type).join());

    rmSync("copies/lock");
    await a.put("k", "lost").catch(() => {});
    await b.get("k").catch((error) => console.log(error instanceof copy.UnavailableError));
    const next = await open("copies");
    await Promise.allSettled([a.close(), b.close()]);
    await next.put("k", "new");
    console.log((await (await copy.open("copies")).get("k")).value);`;
  expect(project.evaluate(script)).toBe("v\ntrue,true,false,false\ntrue\nnew\n");
});

test("a worker thread is told that threads don't share a store", () => {
  project.write(
    "threads.js",
    `import { isMainThread, Worker } from "node:worker_threads";
    import { open } from "castaway";
    await open("threads").catch((error) => console.log(String(error)));
    if (isMainThread) new Worker("./threads.js");`,
  );
  expect(project.run("node", "threads.js")).toMatch(/^LockedError: .*threads is locked by another thread/);
});
