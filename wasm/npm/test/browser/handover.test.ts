// Where the node runs, and its move from the page to the worker.
import type { Browser, Page } from "puppeteer-core";
import { afterAll, afterEach, beforeAll, expect, inject, test } from "vitest";
import { MAX_FILE_BYTES_IN_PAGE, MAX_WEIGHT_IN_PAGE } from "../../src/browser/protocol.ts";
import { isFirefox, launch, newTab, openStore, ownsStore } from "./browser.ts";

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
