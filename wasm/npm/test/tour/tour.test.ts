// A short tour of each kind of page, the single file and the store, in each browser engine. It is here because this
// package has the drivers, which `make play` need not install.
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { preview } from "vite";
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from "vitest";
import { withoutCompression } from "../browser/project.ts";
import { stepTimeout } from "../browser/timeout.ts";
import { type Driver, drivers, type Tab } from "./drivers.ts";
import { startFileProxy } from "./file-proxy.ts";

const root = new URL("../../../../", import.meta.url);
const file = (path: string) => fileURLToPath(new URL(path, root));

const server = await preview({
  configFile: false,
  plugins: [withoutCompression],
  build: { outDir: file("bin/site") },
  preview: { port: 0, host: "127.0.0.1" },
});
afterAll(() => server.close());

/** The fragment of a link has the hashes of the native run. */
const link = String(
  execFileSync(file("bin/castaway"), ["link", file("examples/cas-counter.scenario")], {
    timeout: stepTimeout,
  }),
).match(/#\S+/)?.[0];

describe.each(Object.entries(drivers))("%s", (engine, start) => {
  let driver: Driver;
  let tab: Tab;
  beforeAll(async () => {
    driver = await start();
    tab = await driver.newTab();
    return () => driver.quit();
  });

  const poll = (expression: string) => expect.poll(() => tab.evaluate(expression), { interval: 200 });
  const see = (text: string | RegExp) => poll("window.seen + document.body.innerText").toMatch(text);

  async function open(path: string): Promise<void> {
    await tab.goto("about:blank"); // a new fragment alone would not load the page
    await tab.goto(new URL(path, server.resolvedUrls?.local[0]).href);
    // Some sentences pass by themselves.
    await tab.evaluate(`(window.look = () => {
      for (const { textContent } of document.querySelectorAll(".state, [role=status]"))
        if (!window.seen?.includes(textContent)) window.seen += textContent;
    })(), new MutationObserver(look).observe(document.body, { subtree: true, childList: true, characterData: true })`);
  }

  async function click(xpath: string): Promise<void> {
    await poll(`document.evaluate(${JSON.stringify(`boolean(${xpath})`)}, document).booleanValue`).toBe(true);
    await tab.click(xpath);
  }
  const press = (label: string) => click(`//button[contains(., "${label}")]`);

  test.each([
    ["front page", "./"],
    ["single file", `${root}bin/site/castaway.html`],
  ])("%s", async (_, url) => {
    await open(url);
    await press("Crash the leader");
    await see(/S[2-5] now leads/);
    await poll("getComputedStyle(document.body).color").toBe("rgb(29, 37, 48)");
  });

  test.each([
    ["a lost lock in the lab", "lab.html"],
    ["a lost lock in the single file", `${root}bin/site/castaway.html#lab`],
  ])("%s", async (_, url) => {
    await open(url);
    for (const name of ["Ann", "Bob"]) {
      await click(`//button[@aria-label="More for ${name}"]`);
      await click('//dialog//button[contains(., "lock oven")]');
    }
    await see("so Bob waits");
    await click('//button[@aria-label="More for Ann"]');
    for (const label of ["Pause Ann", "lease expires"]) await press(label);
    await see("so Bob holds the lock");
    await press("Start over");
  });

  test("the lab has the native hash", async () => {
    await open(`lab.html${link}`);
    await see(/exactly the run that was shared/i);
  });

  test.each([
    ["a Raft level", "lessons.html#02-lost-write"],
    ["a Raft level in the single file", `${root}bin/site/castaway.html#lessons/02-lost-write`],
  ])("%s", async (_, url) => {
    const tap = (name: string) => click(`//*[@data-target="${name}"]`);
    await open(url);
    await tap("Ann");
    await see("Time stands still");
    await tap("S1");
    await press("Cut off"); // the page has not computed this move in advance
    await see("S2 and S3 don’t receive sushi");
    await tap("S1");
    await press("Crash");
    await see("S1 crashes."); // taps are ignored until the engine has made the move
    await tap("Bob");
    await see("You broke it in 4 moves");
  });

  test("CAS lesson", async () => {
    await open("lessons.html#cas-1-missing-pizza");
    for (const name of ["Ann", "Bob", "Ann", "Bob"]) await click(`//button[@data-move="send-${name}"]`);
    for (const label of ["Find a fix", "sees no change", "start over", "Attack my fix"]) await press(label);
    await see("All 6 schedules pass");
  });

  test("Be the checker", async () => {
    await open("lessons.html#cas-9-be-the-checker");
    await press("No order fits");
    await see("One order does fit");
  });

  test("Many runs", async () => {
    await open("lab.html");
    for (const label of ["View:", "Many runs"]) await press(label);
    await poll('document.querySelector(".plot") !== null').toBe(true);
  });

  test("exercise", async () => {
    await open("lessons/exercise-counter.html");
    await press("Attack my fix");
    await see("Castaway breaks your fix");
  });

  test("Write Figure 2", async () => {
    await open("lessons.html#rules&only=quorum");
    await click("//textarea");
    await tab.type("true\n");
    await see("is not safe");
  });

  test("bug", async () => {
    await open("bugs.html#vote-not-persisted");
    await poll('document.querySelector(".shown .f-member")?.getBoundingClientRect().width').toBeGreaterThan(
      10,
    );
  });

  test("Terminal", async () => {
    await open("terminal.html");
    await see(engine === "WebKit" ? "let this page store data" : "saved on this device");
    await click('//*[@aria-label="Command"]');
    await tab.type("etcdctl put a 1\n");
    await poll('document.querySelector(".stdout")?.textContent').toMatch("OK");
  });

  test("the store saves, or says that it can't", async () => {
    await open(`http://127.0.0.1:${inject("ports").built}/`);
    await poll('"castaway" in window').toBe(true);
    const write = (name = "") =>
      tab.evaluate(`castaway.open(${name}).then(async (db) => {
      const { revision } = await db.put("a", "1");
      await db.close();
      return revision;
    }, (error) => error.name)`);

    expect(await write()).toBe(2);
    const saved = [await write('"tour"'), await write('"tour"')];
    expect(saved).toEqual(engine === "WebKit" ? ["NoStorageError", "NoStorageError"] : [2, 3]);
  });

  /** Returns the URL at which the site on a port can save files, which in WebKit takes a stand-in. */
  async function withFiles(port: number): Promise<string> {
    if (engine !== "WebKit") return `http://127.0.0.1:${port}/`;
    const proxy = await startFileProxy(port);
    onTestFinished(proxy.close);
    return `http://127.0.0.1:${proxy.port}/`;
  }

  /** Presses Back or Forward, and reports whether the page came from the cache. Only WebKit must use that. */
  async function go(direction: "back" | "forward"): Promise<boolean> {
    await tab.evaluate("window.wasLeft = true");
    await tab.go(direction);
    const wasCached = await tab.evaluate('"wasLeft" in window');
    if (engine === "WebKit") expect(wasCached).toBe(true);
    return wasCached === true;
  }

  /** Goes to another page, from which `go` can return. */
  async function follow(url: string): Promise<void> {
    await tab.evaluate("window.wasLeft = true");
    await tab.goto(url);
  }

  test("the Terminal survives Back and Forward", async () => {
    const site = await withFiles(Number(new URL(server.resolvedUrls?.local[0] ?? "").port));
    let count = 0;
    const putAndGet = async () => {
      await see("saved on this device");
      await click('//*[@aria-label="Command"]');
      await tab.type(`etcdctl put visits ${++count} && etcdctl get visits -w fields\n`);
      await see(new RegExp(`"Version" : ${count}\\b`));
      expect(await tab.evaluate("document.body.innerText")).not.toMatch(/erased/);
    };

    await tab.goto(`${site}terminal.html`);
    await putAndGet();
    await follow(`${site}terminal.html?second`);
    await putAndGet();
    for (const direction of ["back", "forward", "back"] as const) {
      await go(direction);
      await putAndGet();
    }
  });

  /** Opens a store as `db`, with a watch of its writes, and a read that is pending when the page leaves. */
  async function openStore(page: Tab, name: string): Promise<void> {
    await expect.poll(() => page.evaluate('"castaway" in window')).toBe(true);
    await page.evaluate(`castaway.open("${name}", { persist: false }).then((db) => {
      Object.assign(window, { db, events: db.watch("count", { from: 2 }), watched: 0 });
      addEventListener("pagehide", () => (window.lastRead = db.get("count")));
    })`);
  }

  /** Writes to the store, and returns the number of writes that the page's watch has delivered in order. */
  function writeAndWatch(page: Tab): Promise<unknown> {
    return page.evaluate(`(async () => {
      await db.get("count"); // this waits for a takeover, during which a write's outcome may be unknown
      const { revision } = await db.put("count", "");
      for (;;) {
        const { value } = await events.next();
        if (value.version !== ++watched) return "an event was skipped or repeated";
        if (value.modRevision === revision) return watched;
      }
    })()`);
  }

  // The first page is the owner until it leaves. From then on, the other tab is the owner, if there is one.
  test.each(["alone", "beside another tab"])("the store survives Back and Forward %s", async (name) => {
    const site = await withFiles(inject("ports").built);
    await tab.goto(site);
    await openStore(tab, name);
    const pages = [tab];
    if (name !== "alone") pages.unshift(await anotherTab(site, name));

    let count = 0;
    const writeInEach = async () => {
      for (const page of pages) expect(await writeAndWatch(page)).toBe(++count);
    };
    await writeInEach();
    await follow(`${site}?second`);
    await openStore(tab, name);
    await writeInEach();
    for (const direction of ["back", "forward", "back", "forward"] as const) {
      if (await go(direction)) expect(await tab.evaluate("lastRead.then((kv) => kv.key)")).toBe("count");
      else await openStore(tab, name);
      await writeInEach();
    }
  });

  async function anotherTab(site: string, name: string): Promise<Tab> {
    const other = await driver.newTab();
    onTestFinished(() => other.close());
    await other.goto(site);
    await openStore(other, name);
    return other;
  }

  test.runIf(engine === "WebKit")("Back doesn't continue on a store that was recreated", async () => {
    const site = await withFiles(inject("ports").built);
    await tab.goto(site);
    await openStore(tab, "recreated");
    await follow(`${site}?second`);
    await poll('"castaway" in window').toBe(true);
    await tab.evaluate('castaway.destroy("recreated")');
    await openStore(tab, "recreated");

    await go("back");
    expect(await tab.evaluate('db.get("count").catch(String)')).toBe(
      "UnavailableError: the store was destroyed",
    );
  });
});
