import type { Browser, Page } from "puppeteer-core";
import { afterAll, afterEach, beforeAll, describe, expect, inject, test } from "vitest";
import { checkAnyLoss, checkForeignLog, type Subject } from "../damage.ts";
import {
  crash,
  INSECURE_HOST,
  isFirefox,
  launch,
  newTab,
  openStore,
  ownsStore,
  prepare,
  reload,
} from "./browser.ts";
import { readImage, writeImage } from "./image.ts";

const ports = inject("ports");
const origin = `http://127.0.0.1:${ports.built}`;

let browser: Browser;
const tabs: Page[] = [];

beforeAll(async () => {
  browser = await launch();
});
afterEach(() => Promise.all(tabs.splice(0).map((page) => page.isClosed() || page.close())));
afterAll(() => browser.close());

/** Opens a tab, and in it a store if there is a name. */
async function tab(name?: string, url = origin): Promise<Page> {
  const page = await newTab(browser, url);
  tabs.push(page);
  if (name) await openStore(page, name);
  return page;
}

const get = (page: Page, key: string) => page.evaluate(async (key) => (await db.get(key))?.value, key);
const put = (page: Page, key: string, value: string) => page.evaluate((k, v) => db.put(k, v), key, value);

/** Puts keys into the store "damaged". It runs in a page. */
async function useStore(keys: string[], takesSnapshot: boolean): Promise<void> {
  const db = await castaway.open("damaged");
  for (const key of keys) await db.put(key, "v");
  if (takesSnapshot) await db.reclaimSpace();
  await db.close();
}

/** Returns the keys of the store "damaged", or the name of the error. It runs in a page. */
async function listKeys(): Promise<string> {
  const db = await castaway.open("damaged").catch((error: Error) => error);
  if (db instanceof Error) return db.name;
  const { kvs } = await db.list();
  await db.close();
  return kvs.map((kv) => kv.key).join();
}

/** Makes a page look up directories as Safari does on a Mac's default file system. */
function imitateMacDisk(): void {
  const { prototype } = FileSystemDirectoryHandle;
  const { getDirectoryHandle } = prototype;
  prototype.getDirectoryHandle = async function (name, options) {
    for await (const stored of this.keys()) if (stored.toLowerCase() === name.toLowerCase()) name = stored;
    return getDirectoryHandle.call(this, name, options);
  };
}

describe("one tab", () => {
  test.for(["built", "development"] as const)("a store survives a reload: %s", async (mode) => {
    const page = await tab("reload", `http://127.0.0.1:${ports[mode]}`);
    await put(page, "seat/1", "ann");
    await reload(page);
    await openStore(page, "reload");
    expect(await get(page, "seat/1")).toBe("ann");
    expect(await page.evaluate(async () => errorOf(castaway.open("assets", await ownAssets())))).toBe(
      "no error",
    );
  });

  test("names are distinct, and stores in memory are private", async () => {
    const versions = await (await tab()).evaluate(async () => {
      const versions = [];
      for (const name of ["..", "a/b", "a%2Fb", "a/b", "A/b", "鍵".repeat(100), undefined, undefined]) {
        const db = await castaway.open(name);
        await db.put("k", "v");
        versions.push((await db.get("k"))?.version);
      }
      return versions;
    });
    expect(versions).toEqual([1, 1, 1, 2, 1, 1, 1, 1]);
  });

  test.runIf(!isFirefox)("open blames the network if that is down, and works once it is back", async () => {
    const page = await tab();
    await page.setCacheEnabled(false);
    // Puppeteer's setOfflineMode needs a newer Chromium than Debian's.
    const session = await page.createCDPSession();
    await session.send("Network.enable");
    const line = { latency: 0, downloadThroughput: -1, uploadThroughput: -1 };
    await session.send("Network.emulateNetworkConditions", { ...line, offline: true });
    for (const name of ["offline", null]) {
      const error = await page.evaluate((name) => errorOf(castaway.open(name ?? undefined)), name);
      expect(error).toMatch(/^UnavailableError: .*the network is down/);
    }
    await session.send("Network.emulateNetworkConditions", { ...line, offline: false });
    expect(await page.evaluate(() => errorOf(castaway.open("offline")))).toBe("no error");
  });

  test("open and destroy take effect in the order of their calls", async () => {
    const page = await tab("order");
    await put(page, "k", "v");
    const count = await page.evaluate(async () => {
      const [, db] = await Promise.all([castaway.destroy("order"), castaway.open("order")]);
      return (await db.list()).count;
    });
    expect(count).toBe(0);
  });

  test("on a disk that ignores case, names that differ only in case have their own stores", async () => {
    const page = await tab("Notes"); // this one was created without regard for case
    await put(page, "k", "old");
    await reload(page);
    await page.evaluate(imitateMacDisk);
    const results = await page.evaluate(async () => {
      const read = async (name: string) => {
        const db = await castaway.open(name);
        return (await db.get("k").finally(db.close))?.value ?? "none";
      };
      for (const db of await Promise.all(["notes", "noTes"].map((name) => castaway.open(name)))) {
        await db.update("k", (value = "new") => `${value}!`);
      }

      await castaway.destroy("NOTES");
      const [, fresh] = await Promise.all([castaway.destroy("Fresh"), castaway.open("fresh")]);
      await fresh.put("k", "v");
      const before = [await read("Notes"), await read("notes"), await read("noTes"), await read("NOTES")];
      await castaway.destroy("Notes");
      return [...before, await read("notes"), await read("Notes")];
    });
    expect(results).toEqual(["old", "new!", "new!", "none", "new!", "none"]);
  });

  test("the first write to a named store asks for persistence, without waiting for the answer", async () => {
    const steps = await (await tab()).evaluate(async () => {
      let [requests, isGranted] = [0, false];
      navigator.storage.persist = () => new Promise(() => requests++); // a prompt that nobody answers
      navigator.storage.persisted = async () => isGranted;
      const memory = await castaway.open();
      const quiet = await castaway.open("persist", { persist: false });
      const db = await castaway.open("persist");
      const steps = [];

      await Promise.all([memory.put("k", "v"), quiet.put("k", "v"), db.get("k"), errorOf(db.compact(99))]);
      await db.txn({ success: [{ get: "k" }] });
      steps.push(requests);
      await db.bytes.put("k", "v");
      steps.push(requests);
      await db.put("k", "v");
      steps.push(requests, (await db.status()).persisted);

      isGranted = true;
      for (const store of [db, quiet, memory]) steps.push((await store.status()).persisted);
      return steps;
    });
    expect(steps).toEqual([0, 1, 1, false, true, true, false]);
  });

  test("data survives new log files, a snapshot and many starts, which leave few files", async () => {
    const { sizes, volumes } = await (await tab()).evaluate(async () => {
      let db = await castaway.open("large");
      for (let i = 0; i < 6; i++) await db.put(`key/${i % 3}`, "x".repeat(400_000 + i));
      for (let i = 0; i < 14; i++) {
        await db.close();
        db = await castaway.open("large");
      }
      let directory = await navigator.storage.getDirectory();
      for (const name of ["castaway", "large", "data", "log"])
        directory = await directory.getDirectoryHandle(name);
      let volumes = 0;
      for await (const _ of directory.keys()) volumes++;
      return { sizes: (await db.list()).kvs.map((kv) => kv.value.length), volumes };
    });
    expect(sizes).toEqual([400_003, 400_004, 400_005]);
    expect(volumes).toBeLessThan(12);
  });

  test("a torn write is removed", async () => {
    const results = await (await tab("torn")).evaluate(async () => {
      await db.put("k", "v");
      await db.close();
      let log = await navigator.storage.getDirectory();
      for (const name of ["castaway", "torn", "data", "log"]) log = await log.getDirectoryHandle(name);
      const first = "1".padStart(20, "0");
      const file = await (await log.getDirectoryHandle(first)).getFileHandle(first);
      const contents = await (await file.getFile()).arrayBuffer();
      const size = contents.byteLength;
      const stream = await file.createWritable({ keepExistingData: true });
      await stream.write({ type: "write", position: size, data: contents.slice(0, 10) });
      await stream.close();
      const reopened = await castaway.open("torn");
      const value = (await reopened.get("k"))?.value;
      await reopened.close();
      const extraBytes = (await file.getFile()).size - size;
      return [value, extraBytes];
    });
    expect(results).toEqual(["v", 0]);
  });

  test("after any loss or exchange of files, a store is complete or refused", async () => {
    const page = await tab();
    const subject: Subject = {
      use: (...args) => page.evaluate(useStore, ...args).then(() => page.evaluate(readImage, "damaged")),
      openWith: (image) => page.evaluate(writeImage, "damaged", image).then(() => page.evaluate(listKeys)),
    };
    await checkAnyLoss(subject, 20);
    await checkForeignLog(subject);
  });
});

describe("several tabs", () => {
  test("the next tab takes over, and watches and leases continue", async () => {
    const [a, b, c] = [await tab("takeover"), await tab("takeover"), await tab("takeover")];
    expect(await ownsStore(a, "takeover")).toBe(true);
    const watch = await c.evaluateHandle(() => db.watch({ prefix: "" }, { from: 2 }));
    const quiet = await c.evaluateHandle(() => db.watch("quiet"));
    await get(c, "quiet"); // the watch has started
    await b.evaluate(async () => void (await db.put("leased", "1", { lease: (await db.lease(3600)).id })));
    await put(a, "k", "2");
    await crash(a);
    expect(await get(c, "k")).toBe("2");
    await put(c, "k", "3");
    await c.evaluate(() => db.compact(4)); // the quiet watch has missed nothing, so it must survive this
    await b.evaluate(() => db.close());
    expect(await get(c, "k")).toBe("3");
    await c.evaluate(async () => (await db.leases())[0]?.revoke());
    const events = await watch.evaluate(async (watch) => {
      const events = [];
      for await (const e of watch) if (events.push(`${e.modRevision} ${e.type} ${e.key}`) === 4) break;
      return events;
    });
    expect(events).toEqual(["2 put leased", "3 put k", "4 put k", "5 delete leased"]);
    await put(c, "quiet", "4");
    expect(await quiet.evaluate(async (watch) => (await watch.next()).value?.modRevision)).toBe(6);
  });

  test.for(["the same tab", "another tab"])(
    "a loop and a slow watch survive a takeover by %s",
    async (heir) => {
      const name = `loop in ${heir}`;
      const [owner, next] = [await tab(name), await tab(name)];
      const reader = heir === "the same tab" ? next : await tab(name);
      const readers = await reader.evaluateHandle(async () => {
        const watch = db.watch({ prefix: "doc/" });
        for (let i = 0; i < 60; i++) await db.put(`doc/${i}`, "x".repeat(200_000));
        const loop = db.iterate({ prefix: "doc/" });
        await loop.next();
        await db.delete({ prefix: "doc/" });
        return { loop, watch };
      });

      // The next owner's write would compact the history, and it comes before the reader hears of the takeover.
      await reader.evaluate(() => setBroadcasts("delay"));
      await owner.close();
      await get(next, "k");
      await put(next, "k", "1");
      await reader.evaluate(() => setBroadcasts("deliver"));
      await get(reader, "k");

      const watched = await readers.evaluate(async ({ watch }) => {
        let count = 0;
        for await (const _ of watch) if (++count === 120) break;
        return count;
      });
      await put(reader, "k", "2"); // now only the loop needs the history
      const iterated = await readers.evaluate(async ({ loop }) => {
        let count = 1;
        for await (const _ of loop) count++;
        return count;
      });
      expect([watched, iterated]).toEqual([120, 60]);

      await put(reader, "k", "3");
      expect((await reader.evaluate(() => db.status())).size).toBeLessThan(8 << 20);
    },
  );

  test("closing the owner's store fails no write, and repeats none", async () => {
    const versions = await (await tab()).evaluate(async () => {
      const versions = [];
      let owner = await castaway.open("handover");
      for (let round = 0; round < 5; round++) {
        const next = await castaway.open("handover");
        let isClosed = false;
        let puts = 0;
        const write = async () => {
          for (; !isClosed; puts++) await next.put(`key/${round}`, "v");
        };
        const writers = Promise.all([write(), write(), write()]);
        await owner.close();
        isClosed = true;
        await Promise.all([next.put(`key/${round}`, "v"), writers]);
        versions.push(((await next.get(`key/${round}`))?.version ?? 0) - puts);
        owner = next;
      }
      return versions;
    });
    expect(versions).toEqual([1, 1, 1, 1, 1]);
  });

  test("a write after the owner's tab has been left waits for the next owner", async () => {
    const [a, b] = [await tab("left"), await tab("left")];
    const left = await b.evaluateHandle(() => {
      const channel = new BroadcastChannel("castaway/left"); // the store's own is older, and gets a message first
      const announced = new Promise((resolve) => channel.addEventListener("message", resolve));
      return { put: errorOf(announced.then(() => db.put("k", "v"))) };
    });
    await a.goto("about:blank");
    expect(await left.evaluate(({ put }) => put)).toBe("no error");
  });

  test.for(["owner", "guest"])(
    "nothing is lost through reloads and Back if the %s closes first",
    async (first) => {
      const name = `navigation-${first}`;
      const [a, b] = [await tab(name), await tab(name)];
      let count = 0;
      const increment = async (page: Page) => {
        await get(page, "count"); // this waits for a takeover, during which a write's outcome may be unknown
        const { value } = await page.evaluate(() => db.update("count", (n = "0") => String(Number(n) + 1)));
        expect(value).toBe(String(++count));
      };

      for (const [page, other] of [
        [a, b],
        [b, a],
        [b, a],
      ] as const) {
        await increment(page);
        await reload(page);
        await increment(other);
        await openStore(page, name);
        await increment(page);

        await page.goto(`${origin}/?elsewhere`);
        await increment(other);
        await page.goBack();
        if (!(await page.evaluate(() => "db" in window))) {
          await prepare(page);
          await openStore(page, name);
        }
        await increment(page);
      }

      const closesA = (await ownsStore(a, name)) === (first === "owner");
      await (closesA ? a : b).close();
      await increment(closesA ? b : a);
      await (closesA ? b : a).close();
      await increment(await tab(name));
    },
  );

  test("a tab that has missed an election joins again after its calls time out", async () => {
    const [a, b, c] = [await tab("missed"), await tab("missed"), await tab("missed")];
    await c.evaluate(() => setBroadcasts("drop"));
    await a.evaluate(() => db.close());
    await put(b, "k", "v");
    const error = await c.evaluate(() => {
      const error = errorOf(db.get("k"));
      for (let second = 0; second < 15; second++) tick();
      setBroadcasts("deliver");
      return error;
    });
    expect(error).toMatch(/has not responded/);
    expect(await get(c, "k")).toBe("v");
  });

  test("destroy ends the store in all tabs, and the next open finds it empty", async () => {
    const [a, b] = [await tab("destroy"), await tab("destroy")];
    await put(b, "k", "v");
    const watches = await Promise.all([a, b].map((page) => page.evaluateHandle(() => db.watch("k"))));
    await b.evaluate(() => Promise.all(["destroy", "destroy", "absent"].map(castaway.destroy)));
    for (const watch of watches) {
      expect(await watch.evaluate((w) => errorOf(w.next()))).toBe(
        "UnavailableError: the store was destroyed",
      );
    }
    await openStore(a, "destroy");
    expect(await a.evaluate(() => db.list())).toMatchObject({ revision: 1, kvs: [] });
  });

  test.runIf(!isFirefox)("clearing the site's data ends the store in all tabs", async () => {
    const url = `http://cleared.localhost:${ports.built}`;
    const [a, b] = [await tab("cleared", url), await tab("cleared", url)];
    await put(b, "k", "v");
    const watches = await Promise.all([a, b].map((page) => page.evaluateHandle(() => db.watch("other"))));
    const session = await a.createCDPSession();
    await session.send("Storage.clearDataForOrigin", { origin: url, storageTypes: "all" });
    await a.evaluate(() => tick());
    for (const watch of watches) {
      expect(await watch.evaluate((w) => errorOf(w.next()))).toMatch(/^UnavailableError.*data was cleared/);
    }
    await openStore(a, "cleared");
    expect(await a.evaluate(() => db.list())).toMatchObject({ revision: 1, kvs: [] });
  });

  test("a tab joins only an owner with the same options", async () => {
    const [a, b] = [await tab(), await tab()];
    await openStore(a, "relaxed", { noSync: true });
    expect(await b.evaluate(() => errorOf(castaway.open("relaxed")))).toMatch(/another tab .*noSync: true/);
    const options = { noSync: true, history: 5 } as const;
    expect(await b.evaluate((o) => errorOf(castaway.open("relaxed", o)), options)).toMatch(
      /history: not set/,
    );
    await openStore(b, "relaxed", { noSync: true });
  });

  // Only Chromium lets a test pause a worker or freeze a tab.
  test.runIf(!isFirefox)(
    "calls time out while the owner hangs, and work once it is back or gone",
    async () => {
      const [a, b] = [await tab("stuck"), await tab("stuck")];
      const worker = a.workers()[0]?.client;
      if (!worker) throw new Error("the owner has no worker");
      const pause = async () => {
        const paused = new Promise((resolve) => worker.once("Debugger.paused", resolve));
        void worker.send("Runtime.evaluate", { expression: "debugger" }).catch(() => {});
        await paused;
      };
      await worker.send("Debugger.enable");
      await pause();
      const errors = await b.evaluate(async () => {
        const errors = Promise.all([db.get("k"), db.put("k", "late"), castaway.open("stuck")].map(errorOf));
        while (!(await Promise.race([errors, new Promise((resolve) => setTimeout(resolve, 1))]))) tick();
        return errors;
      });
      expect(errors.map((error) => error.replace(/:.*has not responded for 15 seconds.*/, ""))).toEqual([
        "UnavailableError",
        "OutcomeUnknownError",
        "UnavailableError",
      ]);
      await worker.send("Debugger.resume");
      await put(b, "k", "back");

      await pause();
      const pending = await b.evaluateHandle(() => [
        errorOf(db.put("k", "lost")),
        db.get("k").then((kv) => kv?.value),
      ]);
      await crash(a);
      expect(await pending.evaluate((calls) => Promise.all(calls))).toEqual([
        expect.stringMatching(/^OutcomeUnknownError.*has gone/),
        "back",
      ]);
    },
  );

  test.runIf(!isFirefox)("a frozen owner hands the store over, and joins again later", async () => {
    const [a, b] = [await tab("frozen"), await tab("frozen")];
    const session = await a.createCDPSession();
    await session.send("Page.setWebLifecycleState", { state: "frozen" });
    await expect.poll(() => ownsStore(b, "frozen")).toBe(true);
    expect(await get(b, "k")).toBeUndefined();
    await put(b, "k", "v");
    await session.send("Page.setWebLifecycleState", { state: "active" });
    expect(await get(a, "k")).toBe("v");
    await b.close();
    expect(await get(a, "k")).toBe("v");
  });
});

describe("errors", () => {
  test("an insecure origin has stores only in memory", async () => {
    const page = await tab(undefined, `http://${INSECURE_HOST}:${ports.built}`);
    expect(await page.evaluate(() => errorOf(castaway.open("data")))).toMatch(
      /^NoStorageError.*https or localhost/,
    );
    expect(await page.evaluate(async () => (await (await castaway.open()).put("k", "v")).revision)).toBe(2);
  });

  test("a private window has a store of its own, or says that it has none", async () => {
    const isolated = await (isFirefox
      ? launch({ extraPrefsFirefox: { "browser.privatebrowsing.autostart": true } })
      : browser.createBrowserContext());
    const page = await newTab(isolated, origin);
    const result = await page.evaluate(() =>
      errorOf(castaway.open("private").then((db) => db.put("k", "v"))),
    );
    await isolated.close();
    expect(result).toMatch(isFirefox ? /^NoStorageError.*private windows/ : "no error");
  });

  test("a browser that refuses locks, as when site data is blocked", async () => {
    const page = await tab();
    const error = await page.evaluate(() => {
      navigator.locks.request = () => Promise.reject(new DOMException("denied", "SecurityError"));
      return errorOf(castaway.open("data"));
    });
    expect(error).toMatch(/^NoStorageError.*site data is blocked/);
  });

  test("a failure of locks or files is not taken for a denial", async () => {
    const errors = await (await tab()).evaluate(async () => {
      const { request } = navigator.locks;
      navigator.locks.request = () => Promise.reject(new DOMException("failed", "UnknownError"));
      const errors = [await errorOf(castaway.open("data")), await errorOf(castaway.destroy("data"))];
      navigator.locks.request = request;

      const stores = await (await navigator.storage.getDirectory()).getDirectoryHandle("castaway", {
        create: true,
      });
      await stores.getFileHandle("not-a-directory", { create: true });
      return [...errors, await errorOf(castaway.open("not-a-directory"))];
    });
    expect(errors).toEqual(
      Array(3).fill(expect.stringMatching(/^UnavailableError: the browser's storage has failed/)),
    );
  });

  test("a host that can't start the worker has no storage", async () => {
    const errors = await (await tab()).evaluate(async () => {
      const foreign = await errorOf(
        castaway.open("data", { worker: () => new Worker("http://other.test/") }),
      );
      Reflect.deleteProperty(window, "Worker"); // as in a service worker
      return [foreign, await errorOf(castaway.open("data"))];
    });
    expect(errors[1]).toMatch(/^NoStorageError.*Worker is not defined.*dedicated worker/);
    expect(errors[0]).toMatch(isFirefox ? /^UnavailableError/ : /^NoStorageError.*SecurityError/);
  });

  test("a worker that never opens the files does not keep the lock", async () => {
    const errors = await (await tab()).evaluate(async () => {
      const worker = () => new Worker(URL.createObjectURL(new Blob([""], { type: "text/javascript" })));
      const error = errorOf(castaway.open("silent", { worker }));
      const isElected = async () =>
        (await navigator.locks.query()).held?.some((l) => l.name?.endsWith("silent/owner"));
      while (!(await isElected()));
      while (!(await Promise.race([error, new Promise((resolve) => setTimeout(resolve, 1))]))) tick();
      return [await error, await errorOf(castaway.open("silent"))];
    });
    expect(errors).toEqual([expect.stringMatching(/^UnavailableError: .*15 seconds/), "no error"]);
  });

  test("HTML in place of the module or the worker is named, and a later open works", async () => {
    const errors = await (await tab()).evaluate(async () => [
      await errorOf(castaway.open("html", { wasm: "/missing" })),
      await errorOf(castaway.open(undefined, { wasm: "/missing" })),
      await errorOf(castaway.open("html", { worker: () => new Worker("/missing", { type: "module" }) })),
      await errorOf(castaway.open("html")),
    ]);
    const html = expect.stringMatching(/^UnavailableError: node.wasm .* \/missing: the server sent HTML/);
    expect(errors).toEqual([
      html,
      html,
      expect.stringMatching(/^UnavailableError: the store's worker/),
      "no error",
    ]);
  });
});

test("after the quota is reached, a store can be read, reopened and emptied", async () => {
  const quota = 28 << 20;
  const url = `http://localhost:${ports.built}`; // another origin, without the stores of the other tests
  // Firefox has a limit only for all origins together, of which each can use 10 MiB or a fifth.
  const limited = isFirefox
    ? await launch({
        extraPrefsFirefox: { "dom.quotaManager.temporaryStorage.fixedLimit": (5 * quota) >> 10 },
      })
    : browser;
  const page = await newTab(limited, url);
  if (!isFirefox) {
    await (await page.createCDPSession()).send("Storage.overrideQuotaForOrigin", {
      origin: url,
      quotaSize: quota,
    });
  }
  await openStore(page, "full");
  const { written, error } = await page.evaluate(async () => {
    for (let written = 0; ; written++) {
      const error = await errorOf(db.put(`key/${written}`, "x".repeat(200_000)));
      if (error !== "no error") return { written, error };
    }
  });
  expect(error).toMatch(/^NoSpaceError/);
  expect(written * 200_000).toBeGreaterThan(quota / 2);

  // Other data of the origin takes what is left.
  await page.evaluate(async () => {
    await db.close();
    const root = await navigator.storage.getDirectory();
    for (let i = 0, size = 1 << 20; size >= 64; i++) {
      try {
        const stream = await (await root.getFileHandle(`other-${i}`, { create: true })).createWritable();
        await stream.write(new Uint8Array(size)).finally(() => stream.close());
      } catch {
        size /= 2;
      }
    }
  });
  await reload(page);
  await openStore(page, "full");
  const results = await page.evaluate(async () => [
    (await db.list({ prefix: "key/" }, { keysOnly: true })).count,
    await errorOf(db.put("more", "x")),
    (await db.delete({ start: "key/1" })).deleted,
    await errorOf(db.reclaimSpace()),
    await errorOf(db.put("more", "x".repeat(1_000_000))),
    (await db.get("key/0"))?.value.length,
  ]);
  await (isFirefox ? limited : page).close();
  expect(results).toEqual([
    written,
    expect.stringMatching(/^NoSpaceError/),
    written - 1,
    "no error",
    "no error",
    200_000,
  ]);
});

test.runIf(!isFirefox)("history gives way before the store's quota, and before the origin's", async () => {
  const url = `http://history.localhost:${ports.built}`;
  const page = await tab(undefined, url);
  const session = await page.createCDPSession();
  await session.send("Storage.overrideQuotaForOrigin", { origin: url, quotaSize: 40 << 20 });
  for (const options of [{ quota: 2 << 20 }, {}]) {
    await openStore(page, "history", options);
    await page.evaluate(async () => {
      for (let i = 0; i < 150; i++) await db.put("document", "x".repeat(400_000));
      await db.close();
    });
  }
});

// Only Chromium's quota can change while it runs.
test.runIf(!isFirefox)("a store stays readable if the quota shrinks by more than its reserve", async () => {
  const url = `http://shrinking.localhost:${ports.built}`;
  const page = await tab("shrinking", url);
  const session = await page.createCDPSession();
  const large = "x".repeat(1_200_000); // more than the space that Chromium has set aside for the open file
  await put(page, "k", "v");
  await session.send("Storage.overrideQuotaForOrigin", { origin: url, quotaSize: 1 });
  const tryPut = () => page.evaluate((value) => errorOf(db.put("large", value)), large);
  expect(await tryPut()).toMatch(/^(OutcomeUnknownError.*quota|NoSpaceError)/); // the sync marker may hit it first
  expect(await get(page, "k")).toBe("v");
  expect(await tryPut()).toMatch(/^NoSpaceError/);
  expect(await page.evaluate(() => errorOf(db.delete("k")))).toMatch(/^NoSpaceError/);

  await session.send("Storage.overrideQuotaForOrigin", { origin: url });
  await page.evaluate(() => db.close());
  await openStore(page, "shrinking");
  expect([await get(page, "k"), await tryPut()]).toEqual(["v", "no error"]);
});

test.runIf(!isFirefox)("if the quota is too small, the error names one that is enough", async () => {
  const url = `http://small.localhost:${ports.built}`;
  const page = await newTab(browser, url);
  const session = await page.createCDPSession();
  const putWithQuota = async (quotaSize: number) => {
    await session.send("Storage.overrideQuotaForOrigin", { origin: url, quotaSize });
    return page.evaluate(() =>
      errorOf(castaway.open("small").then((db) => db.put("k", "v").finally(() => db.close()))),
    );
  };
  expect(await putWithQuota(1)).toMatch(/^NoSpaceError.*open the store again.*15 MiB/);
  expect(await putWithQuota(12 << 20)).toMatch(/^NoSpaceError.*15 MiB/);
  await page.evaluate(() => castaway.destroy("small"));
  expect(await putWithQuota(15 << 20)).toBe("no error");
  await page.close();
});
