// Where the node runs, its move from the page to the worker, and what becomes of locks when another node starts.
import type { Browser, Page } from "puppeteer-core";
import { afterAll, afterEach, beforeAll, describe, expect, inject, test } from "vitest";
import { MAX_FILE_BYTES_IN_PAGE, MAX_WEIGHT_IN_PAGE } from "../../src/browser/protocol.ts";
import {
  enterCache,
  isFirefox,
  launch,
  leaveCache,
  newTab,
  openStore,
  ownsStore,
  reload,
} from "./browser.ts";

declare global {
  /** The types of the messages that the page has posted to its workers. */
  var posted: string[];
  /** Makes the page's messages to its workers wait, until the result is called. */
  var delayPosts: () => () => void;
}

let browser: Browser;
const tabs: Page[] = [];

beforeAll(async () => {
  browser = await launch();
});
afterEach(() => Promise.all(tabs.splice(0).map((page) => page.isClosed() || page.close())));
afterAll(() => browser.close());

function interceptPosts(): void {
  const { postMessage } = Worker.prototype;
  let delayed: (() => void)[] | undefined;
  window.posted = [];
  Worker.prototype.postMessage = function (message: { type: string }) {
    posted.push(message.type);
    if (delayed) delayed.push(() => postMessage.call(this, message));
    else postMessage.call(this, message);
  };
  window.delayPosts = () => {
    const posts: (() => void)[] = [];
    delayed = posts;
    return () => {
      delayed = undefined;
      for (const post of posts) post();
    };
  };
}

async function tab(name?: string): Promise<Page> {
  const page = await newTab(browser, `http://127.0.0.1:${inject("ports").built}`);
  tabs.push(page);
  await page.evaluate(interceptPosts);
  if (name) await openStore(page, name);
  return page;
}

/** Returns where the owner's node runs, judging by whether a get needs a message. */
function placeOfNode(page: Page): Promise<string> {
  return page.evaluate(async () => {
    posted.length = 0;
    await db.get("k");
    return posted.includes("batch") ? "worker" : "page";
  });
}

/** Starts three writers, a watch, and a loop. `finish` stops them, and returns what each has seen. It runs in a page. */
async function startClients() {
  for (let i = 0; i < 5; i++) await db.put(`doc/${i}`, "v");
  const loop = db.iterate({ prefix: "doc/" });
  await loop.next();
  await db.delete({ prefix: "doc/" });

  const watch = db.watch("counter");
  let isStopping = false;
  let puts = 0;
  const write = async () => {
    for (; !isStopping; puts++) await db.put("counter", "v");
  };
  const writers = Promise.all([write(), write(), write()]);
  return {
    async finish() {
      isStopping = true;
      await writers;
      let events = 0;
      let gaps = 0;
      for await (const { version } of watch) {
        if (version !== ++events) gaps++;
        if (events === puts) break;
      }
      let iterated = 1;
      for await (const _ of loop) iterated++;
      const extraPuts = ((await db.get("counter"))?.version ?? 0) - puts;
      return { hasPuts: puts > 0, extraPuts, gaps, iterated };
    },
  };
}

const NOTHING_LOST = { hasPuts: true, extraPuts: 0, gaps: 0, iterated: 5 };

test("a second tab moves the node to the worker, which loses no call, event, or loop", async () => {
  const owner = await tab("second");
  expect(await placeOfNode(owner)).toBe("page");
  const clients = await owner.evaluateHandle(startClients);
  const guest = await tab("second");
  expect(await clients.evaluate((c) => c.finish())).toEqual(NOTHING_LOST);
  expect([await ownsStore(owner, "second"), await placeOfNode(owner)]).toEqual([true, "worker"]);

  await owner.close();
  await guest.evaluate(() => db.get("k"));
  expect(await placeOfNode(guest)).toBe("page");
});

test("a store that grows moves to the worker, keeps the order of writes, and holds a loop's revision", async () => {
  const page = await tab("growing");
  const clients = await page.evaluateHandle(startClients);
  const revisions = await page.evaluate(async (limit) => {
    const value = new Uint8Array(limit / 8);
    const puts = await Promise.all(Array.from({ length: 60 }, () => db.put("large", value)));
    return puts.map((put) => put.revision);
  }, MAX_WEIGHT_IN_PAGE);
  expect(revisions).toEqual(revisions.toSorted((a, b) => a - b));
  expect(await page.evaluate(async () => (await db.bytes.get("large"))?.version)).toBe(60);
  expect(await clients.evaluate((c) => c.finish())).toEqual(NOTHING_LOST);
  expect(await placeOfNode(page)).toBe("worker");
});

test("a loop over list keeps its revision while it makes the store outgrow the page", async () => {
  const page = await tab("pages");
  const keys = await page.evaluate(async () => {
    for (const key of "abcdef") await db.put(key, "v");
    const first = await db.list({ start: "a", end: "z" }, { limit: 1 });
    const keys = first.kvs.map((kv) => kv.key);
    for (let more = true; more;) {
      for (let i = 0; i < 6; i++) await db.put("z", new Uint8Array(1 << 20));
      const next = await db.list(
        { start: `${keys.at(-1)}\0`, end: "z" },
        { limit: 1, revision: first.revision },
      );
      keys.push(...next.kvs.map((kv) => kv.key));
      more = next.more;
    }
    return keys.join("");
  });
  expect([keys, await placeOfNode(page)]).toEqual(["abcdef", "worker"]);
});

test("large files are opened in the worker, and a large snapshot is imported there", async () => {
  const page = await tab("reopened");
  await page.evaluate(async (bytes) => {
    await db.put("large", new Uint8Array(bytes));
    await db.close();
  }, MAX_FILE_BYTES_IN_PAGE);
  await openStore(page, "reopened");
  expect(await placeOfNode(page)).toBe("worker");

  await openStore(page, "imported");
  const count = await page.evaluate(async (limit) => {
    const source = await castaway.open();
    for (let i = 0; i < 8; i++) await source.put(`${i}`, new Uint8Array(limit / 8));
    await db.importSnapshot(await source.exportSnapshot());
    return (await db.bytes.list()).count;
  }, MAX_WEIGHT_IN_PAGE);
  expect([count, await placeOfNode(page)]).toEqual([8, "worker"]);
});

test("closing the store during a handover fails no write", async () => {
  const [owner, guest] = [await tab("closing"), await tab()];
  const outcomes = await owner.evaluateHandle(async (limit) => {
    const resume = delayPosts();
    const puts = Array.from({ length: 8 }, () => errorOf(db.put("k", new Uint8Array(limit / 4))));
    return { resume, errors: Promise.all([...puts, errorOf(db.close())]) };
  }, MAX_WEIGHT_IN_PAGE);
  const opened = openStore(guest, "closing");
  const errors = await outcomes.evaluate(({ resume, errors }) =>
    Promise.resolve(resume()).then(() => errors),
  );
  await opened;
  expect(errors).toEqual(Array(9).fill("no error"));
  expect(await guest.evaluate(async () => (await db.get("k"))?.version)).toBe(8);
});

test.runIf(!isFirefox)("a page that was frozen doesn't read from its old node", async () => {
  const [a, b] = [await tab("thawed"), await tab()];
  await a.evaluate(() => db.put("k", "old"));
  const read = await a.evaluateHandle(() => ({
    value: new Promise((resolve) =>
      document.addEventListener("resume", () => resolve(db.get("k").then((kv) => kv?.value)), {
        capture: true,
      }),
    ),
  }));
  const session = await a.createCDPSession();
  await session.send("Page.setWebLifecycleState", { state: "frozen" });
  await openStore(b, "thawed");
  await b.evaluate(() => db.put("k", "new"));
  await session.send("Page.setWebLifecycleState", { state: "active" });
  expect(await read.evaluate(({ value }) => value)).toBe("new");
});

test("a write in the page times out while the worker hangs, although reads succeed", async () => {
  const results = await (await tab("hanging")).evaluate(async () => {
    const resume = delayPosts();
    const put = errorOf(db.put("k", "late"));
    for (let second = 0; second < 15; second++) {
      await db.get("other");
      tick();
    }
    const error = await put;
    resume();
    return [error, await errorOf(db.put("k", "back"))];
  });
  expect(results).toEqual([expect.stringMatching(/^OutcomeUnknownError.*15 seconds/), "no error"]);
});

test("if the page may not instantiate the module, the worker runs the node", async () => {
  const page = await tab();
  await page.evaluate(() => {
    WebAssembly.instantiate = () =>
      Promise.reject<never>(new WebAssembly.CompileError("refused by the policy"));
  });
  await openStore(page, "policy");
  await page.evaluate(() => db.put("k", "v"));
  expect(await placeOfNode(page)).toBe("worker");
});

test("a tab of another release is refused by an owner whose node was in the page", async () => {
  const [owner, other] = [await tab("releases"), await tab()];
  const refusal = await other.evaluate(() => {
    const client = "castaway/releases/other";
    return navigator.locks.request(`castaway-client/${client}`, () => {
      const channel = new BroadcastChannel(`castaway-client/${client}`);
      const join = { type: "join", version: 6, client, attempt: 0, options: "" };
      new BroadcastChannel("castaway/releases").postMessage(join);
      return new Promise((resolve) => channel.addEventListener("message", ({ data }) => resolve(data)));
    });
  });
  expect(refusal).toEqual({ type: "refusal", attempt: 0, reason: "with another release of this package" });
  expect(await owner.evaluate(() => errorOf(db.put("k", "v")))).toBe("no error");
});

test("polling in the page lets timers run", async () => {
  const polls = await (await tab("polling")).evaluate(async () => {
    setTimeout(() => db.put("ready", "yes"));
    let polls = 0;
    while (!(await db.get("ready")) && polls < 1e6) polls++;
    return polls;
  });
  expect(polls).toBeLessThan(1e6);
});

/** Takes a lock that outlasts the test, and never releases it. */
function takeLock(page: Page): Promise<void> {
  return page.evaluate(
    () =>
      new Promise<void>(
        (onHeld) => void errorOf(db.lock("job", { ttl: 3600 }, () => new Promise(() => onHeld()))),
      ),
  );
}

const countLocks = (page: Page) =>
  page.evaluate(async () => (await db.list({ prefix: "castaway/lock/" })).count);

/** Leaves a store without any client, and with a lock whose holder has been reloaded. It returns that tab. */
async function abandonLock(name: string): Promise<Page> {
  const page = await tab(name);
  await takeLock(page);
  await reload(page);
  await page.evaluate(interceptPosts);
  return page;
}

/** Waits until a store has this many clients. */
async function untilClients(page: Page, name: string, count: number): Promise<void> {
  const heldLocks = () => page.evaluate(async () => (await navigator.locks.query()).held ?? []);
  const countClients = async () =>
    (await heldLocks()).filter((lock) => lock.name?.startsWith(`castaway-client/castaway/${name}/`)).length;
  await expect.poll(countClients).toBe(count);
}

describe("a node frees the locks", () => {
  test("after a reload of the only tab", async () => {
    const page = await abandonLock("reloaded");
    await openStore(page, "reloaded");
    expect([await countLocks(page), await placeOfNode(page)]).toEqual([0, "page"]);
  });

  test("if a page opens the store twice at once", async () => {
    const page = await abandonLock("twice");
    await Promise.all([openStore(page, "twice"), openStore(page, "twice")]);
    expect(await countLocks(page)).toBe(0);
  });

  test("if several tabs open the store at once", async () => {
    const pages = [await abandonLock("at-once"), await tab(), await tab()] as const;
    const resumes = await Promise.all(pages.map((page) => page.evaluateHandle(() => delayPosts())));
    const opened = Promise.all(pages.map((page) => openStore(page, "at-once")));
    await untilClients(pages[0], "at-once", 3);
    for (const resume of resumes) await resume.evaluate((resume) => resume());
    await opened;
    expect(await countLocks(pages[0])).toBe(0);
  });
});

describe("a lock stays", () => {
  test("through a handover and a change of owner", async () => {
    const owner = await tab("kept");
    await takeLock(owner);
    const guest = await tab("kept");
    expect([await countLocks(guest), await placeOfNode(owner)]).toEqual([1, "worker"]);
    await owner.close();
    expect([await countLocks(guest), await placeOfNode(guest)]).toEqual([1, "page"]);
  });

  test("through a restart", async () => {
    const [owner, guest] = [await tab("restarted"), await tab("restarted")];
    await takeLock(guest);
    await guest.evaluate(() =>
      new BroadcastChannel("castaway/restarted").postMessage({ type: "restart", reason: "" }),
    );
    await expect.poll(() => ownsStore(guest, "restarted")).toBe(true);
    expect(await countLocks(owner)).toBe(1);
  });

  test("if the store is reopened while its function outlasts close", async () => {
    const page = await tab("outlasting");
    await takeLock(page);
    await page.evaluate(() => db.close());
    await openStore(page, "outlasting");
    expect(await countLocks(page)).toBe(1);
  });

  test("while a client of an older release exists", async () => {
    const page = await abandonLock("older");
    await page.evaluate(() =>
      navigator.locks.request("castaway-client/castaway/older/client", async () => {
        window.db = await castaway.open("older");
      }),
    );
    expect(await countLocks(page)).toBe(1);
  });
});

test("a holder whose page enters the back/forward cache is told at once that it has lost the lock", async () => {
  const page = await tab("cached");
  const holder = await page.evaluateHandle(
    () =>
      new Promise<{ signal: AbortSignal }>((onHeld) => {
        void errorOf(
          db.lock(
            "job",
            { ttl: 3600 },
            (lock) =>
              new Promise((end) => {
                lock.signal.addEventListener("abort", end);
                onHeld(lock);
              }),
          ),
        );
      }),
  );
  await enterCache(page);
  expect(await holder.evaluate(({ signal }) => signal.reason.name)).toBe("LockLostError");
  await leaveCache(page);
  expect(await page.evaluate(() => db.lock("job", { ttl: 3600 }, () => "free"))).toBe("free");
});

test.for(["in the page", "in the worker", "yet to start"])(
  "a lock whose function outlasts close is released by a node that is %s",
  async (place) => {
    const name = place.replaceAll(" ", "-");
    const [holder, heir] = [await tab(name), await tab(name)];
    if (place === "in the worker") await tab(name);
    const finish = await holder.evaluateHandle(
      () =>
        new Promise<(result?: unknown) => void>((onHeld) => {
          void errorOf(db.lock("job", { ttl: 3600 }, () => new Promise((finish) => onHeld(finish))));
        }),
    );

    const resume = await heir.evaluateHandle(() => delayPosts());
    await holder.evaluate(() => db.close());
    if (place !== "yet to start") {
      await resume.evaluate((resume) => resume());
      expect(await countLocks(heir)).toBe(1);
    }

    // The store's own channel is older than this one, and gets a message first.
    const announcement = await heir.evaluateHandle((name) => {
      const channel = new BroadcastChannel(`castaway/${name}`);
      const heard = new Promise<void>((resolve) =>
        channel.addEventListener("message", ({ data }) => data.type === "call" && resolve()),
      );
      return { heard };
    }, name);
    await finish.evaluate((finish) => finish());
    await announcement.evaluate(({ heard }) => heard);
    if (place === "yet to start") await resume.evaluate((resume) => resume());
    await expect.poll(() => countLocks(heir)).toBe(0);
  },
);
