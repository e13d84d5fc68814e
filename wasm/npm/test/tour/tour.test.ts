// A short tour of each kind of page, the single file and the store, in each browser engine. It is here because this
// package has the drivers, which `make play` need not install.
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { preview } from "vite";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { withoutCompression } from "../browser/project.ts";
import { stepTimeout } from "../browser/timeout.ts";
import { drivers, type Tab } from "./drivers.ts";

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
  let tab: Tab;
  beforeAll(async () => {
    tab = await start();
    return () => tab.close();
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
});
