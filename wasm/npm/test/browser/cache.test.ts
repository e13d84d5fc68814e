// Pages that enter the back/forward cache, and return from it.
import type { Browser, Page } from "puppeteer-core";
import { afterAll, afterEach, beforeAll, expect, inject, test } from "vitest";
import { enterCache, launch, leaveCache, newTab, openStore, ownsStore, reload } from "./browser.ts";

let browser: Browser;
const tabs: Page[] = [];

beforeAll(async () => {
  browser = await launch();
});
afterEach(() => Promise.all(tabs.splice(0).map((page) => page.close())));
afterAll(() => browser.close());

async function tab(name?: string): Promise<Page> {
  const page = await newTab(browser, `http://127.0.0.1:${inject("ports").built}`);
  tabs.push(page);
  if (name) await openStore(page, name);
  return page;
}

const get = (page: Page, key: string) => page.evaluate(async (key) => (await db.get(key))?.value, key);
const put = (page: Page, key: string, value: string) => page.evaluate((k, v) => db.put(k, v), key, value);

/** Takes a page's Web Locks away, as WebKit does in its cache. This runs in the page, and ends once it has noticed. */
function dropLocks(): Promise<void> {
  return navigator.locks.request("probe", async () => {
    const { held = [] } = await navigator.locks.query();
    const own = held.find(({ name }) => name === "probe")?.clientId;
    for (const { name = "", clientId } of held) {
      if (clientId === own && name !== "probe")
        await navigator.locks.request(name, { steal: true }, () => {});
    }
  });
}

/** Starts a watch of all writes. The result returns the first `count` values. */
async function watchValues(page: Page): Promise<(count: number) => Promise<unknown[]>> {
  const watch = await page.evaluateHandle(() => db.watch({ prefix: "" }, { from: 2 }));
  await get(page, "k");
  return (count) =>
    watch.evaluate(async (watch, count) => {
      const values = [];
      for await (const event of watch) if (values.push(event.value) === count) break;
      return values;
    }, count);
}

test("the only tab returns again and again, although it loses its locks", async () => {
  const page = await tab("alone");
  const values = await watchValues(page);
  for (const value of ["1", "2", "3"]) {
    await enterCache(page);
    await page.evaluate(dropLocks);
    await leaveCache(page);
    await put(page, "k", value);
  }
  expect(await values(3)).toEqual(["1", "2", "3"]);

  await page.evaluate(() => castaway.destroy("alone"));
  expect(await page.evaluate(() => errorOf(db.get("k")))).toBe("UnavailableError: the store was destroyed");
});

test("a page that leaves again before it has joined doesn't become the owner", async () => {
  const page = await tab("hurried");
  await page.evaluate(() => {
    for (const type of ["pagehide", "pageshow", "pagehide", "pageshow", "pagehide"])
      dispatchEvent(new PageTransitionEvent(type, { persisted: true }));
  });
  const other = await tab("hurried");
  await put(other, "k", "v");
  expect(await ownsStore(other, "hurried")).toBe(true);
  await leaveCache(page);
  expect(await get(page, "k")).toBe("v");
});

test("a page that leaves while it opens the store gets it on its return", async () => {
  const [owner, page] = [await tab("opening"), await tab()];
  await put(owner, "k", "v");
  const joined = await owner.evaluateHandle(() => ({
    done: new Promise((resolve) =>
      new BroadcastChannel("castaway/opening").addEventListener("message", resolve),
    ),
  }));
  const opening = await page.evaluateHandle(() => {
    setBroadcasts("drop");
    return { db: castaway.open("opening") };
  });
  await joined.evaluate(({ done }) => done.then(() => {}));
  await enterCache(page);
  await leaveCache(page);
  expect(await opening.evaluate(async ({ db }) => (await (await db).get("k"))?.value)).toBe("v");
});

test("an owner's pending read is answered on its return, and its pending write has an unknown outcome", async () => {
  const [owner, guest] = [await tab("pending"), await tab("pending")];
  await put(guest, "k", "old");
  const calls = await owner.evaluateHandle(() => {
    const calls = [db.get("k").then((kv) => kv?.value), errorOf(db.put("other", "v"))];
    dispatchEvent(new PageTransitionEvent("pagehide", { persisted: true }));
    return calls;
  });
  await get(guest, "k"); // this waits for the takeover
  await put(guest, "k", "new");
  await leaveCache(owner);
  expect(await calls.evaluate((calls) => Promise.all(calls))).toEqual([
    "new",
    expect.stringMatching(/^OutcomeUnknownError.*back\/forward cache/),
  ]);
});

test("an owner that leaves while it closes the store lets another tab take over", async () => {
  const [owner, guest] = [await tab("closing"), await tab("closing")];
  await get(owner, "k");
  const error = await owner.evaluate(() => {
    // The worker never hears that it should close, as if it had been suspended first.
    Worker.prototype.postMessage = () =>
      queueMicrotask(() => dispatchEvent(new PageTransitionEvent("pagehide", { persisted: true })));
    return errorOf(db.close());
  });
  expect([error, await get(guest, "k")]).toEqual(["no error", undefined]);
});

test.for(["stays", "reloads"])(
  "a guest writes as it leaves, and returns after the owner %s",
  async (change) => {
    const name = `cached while the owner ${change}`;
    const [owner, guest] = [await tab(name), await tab(name)];
    const values = await watchValues(guest);
    await enterCache(guest);
    await guest.evaluate(() => void errorOf(db.put("saved", "on leaving")));
    await owner.evaluate(() => db.watch("saved", { from: 2 }).next());
    if (change === "reloads") {
      await reload(owner);
      await openStore(owner, name);
    }
    await put(owner, "k", "missed");

    await leaveCache(guest);
    await put(guest, "k", "back");
    expect(await values(3)).toEqual(["on leaving", "missed", "back"]);
  },
);

test.for(["destroyed", "recreated"])("a page doesn't return to a store that was %s", async (change) => {
  const [page, other] = [await tab(change), await tab()];
  const watch = await page.evaluateHandle(() => db.watch("k"));
  await enterCache(page);
  await other.evaluate((name) => castaway.destroy(name), change);
  if (change === "recreated") await openStore(other, change);

  await leaveCache(page);
  const errors = await watch.evaluate((watch) => Promise.all([watch.next(), db.get("k")].map(errorOf)));
  expect(errors).toEqual(Array(2).fill("UnavailableError: the store was destroyed"));
});

test("a page returns to a store into which a snapshot was imported", async () => {
  const [page, other] = [await tab("imported"), await tab("imported")];
  await enterCache(page);
  await other.evaluate(async () => {
    const source = await castaway.open();
    await source.put("k", "imported");
    await db.get("k"); // this waits for the takeover
    await db.importSnapshot(await source.exportSnapshot());
  });
  await leaveCache(page);
  expect(await get(page, "k")).toBe("imported");
});

test("a page that loses its Web Locks while it's unloaded doesn't report the store as destroyed", async () => {
  const page = await tab("unloaded");
  await page.evaluate(() => dispatchEvent(new PageTransitionEvent("pagehide", { persisted: false })));
  await page.evaluate(dropLocks);
  expect(await get(page, "k")).toBeUndefined();
});
