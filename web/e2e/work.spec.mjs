// A visitor's work stays until they discard it, whatever they do in another tab.
import { readFileSync } from "node:fs";
import { runCastaway } from "./browser.mjs";
import { audit, expect, main, screenshot, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";
import { makeMove } from "./level.mjs";
import { Playground } from "./playground.mjs";
import { Site } from "./site.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const versions = (page) => page.locator(".version > span");
const stored = (page) => page.evaluate(() => ({ ...localStorage }));
const openLab = async (context, url) => new Playground(await context.newPage()).open(url);

async function expectKept(page, values) {
  expect(Object.values(await stored(page))).toEqual(expect.arrayContaining(Object.values(values)));
}

/** Closes a tab as a visitor would, so that its pagehide handlers run. */
async function close(page) {
  await Promise.all([page.waitForEvent("close"), page.close({ runBeforeUnload: true })]);
}

async function reload(p) {
  await p.page.reload();
  await p.page.locator(".lab").waitFor();
  await p.settled();
}

async function download(page, locator) {
  const [file] = await Promise.all([page.waitForEvent("download"), locator.click()]);
  return readFileSync(await file.path(), "utf8");
}

/** Checks a page wide and on a phone. */
async function checkLooks(page, name) {
  const size = page.viewportSize();
  await screenshot(page, name);
  await audit(page, name);
  await page.setViewportSize({ width: 360, height: 700 });
  await expectFitsWidth(page);
  for (const control of await page.locator(".versions button:visible").all()) {
    await control.scrollIntoViewIfNeeded();
    const fits = (e) => e.getBoundingClientRect().right <= innerWidth && e.scrollWidth <= e.clientWidth;
    expect(await control.evaluate(fits), `${await control.textContent()} fits`).toBe(true);
  }
  await screenshot(page, `${name}-360`);
  await page.setViewportSize(size);
}

async function expectRuns(p, names) {
  await p.useTool("Recent runs");
  await expect(versions(p.page)).toHaveText(names);
  await p.key("Escape");
}

test.describe("the lab", () => {
  test("an idle tab writes nothing, and picks up another tab's run", main, async ({ p, page, context }) => {
    await p.open();
    await p.runFrames(3);
    await reload(p);
    expect(await stored(page)).toEqual({});

    const second = await openLab(context);
    await second.type("put k 1");
    const story = await second.story().textContent();
    await close(second.page);
    const saved = await stored(page);
    await reload(p);
    await expect(p.story()).toHaveText(story);
    await expect(p.notice()).toHaveCount(0);
    await p.runFrames(3);
    await reload(p);
    expect(await stored(page)).toEqual(saved);
  });

  for (const order of [
    [0, 1],
    [1, 0],
  ]) {
    test(`two tabs continue one run, and close in the order ${order}`, async ({ p, context }) => {
      await p.open();
      await p.type("put both 1");
      const tabs = [p, await openLab(context)];
      for (const [i, tab] of tabs.entries()) await tab.type(`put tab ${i}`);

      await reload(tabs[0]);
      await tabs[1].page.goto("learn.html");
      await tabs[1].page.goBack();
      for (const [i, tab] of tabs.entries()) {
        await expect(tab.story()).toContainText(RegExp(`put both 1.*put tab ${i}`));
        await expect(tab.story()).not.toContainText(`put tab ${1 - i}`);
        await tab.settled();
        await expect(tab.notice()).toHaveCount(0);
      }

      const next = new Playground(await context.newPage());
      for (const i of order) await close(tabs[i].page);
      await (await next.open()).useTool("Recent runs");
      const names = async () => (await versions(next.page).allTextContents()).sort();
      await expect.poll(names).toEqual(["put both 1, put tab 0", "put both 1, put tab 1"]);
    });
  }

  test("a run outlasts questions, the front page, and pasted text", async ({ p, page, site }) => {
    await p.open();
    await p.type("put mine 1");
    await p.open("lab.html#q=failover");
    await p.rest();
    await p.type("put question 1");
    await p.open("lab.html#q=odd");
    await p.choose("Back to your run");
    await expect(p.story()).toContainText("put mine 1");

    await site.openFront();
    await page.getByRole("button", { name: "Crash the leader" }).click();
    await page.getByRole("link", { name: "Continue in the lab" }).click();
    await page.locator(".lab").waitFor();
    await reload(p);
    await p.choose("Back to your run");
    await p.edit("castaway 1\nmembers 3\nat 1s isolate S3\nrun 2s\n");
    await reload(p);
    await expect(p.button("3 members")).toBeVisible();
    await expectRuns(p, ["isolate S3", "put mine 1", /crash (leader|S1)$/, /put question 1$/]);

    await p.useTool("Recent runs");
    await checkLooks(page, "recent-runs");
    const row = page.locator(".versions li", { hasText: "put mine 1" });
    expect(await download(page, button(row, "Download"))).toContain("put mine 1");
    await button(row, "Discard").dblclick();
    await button(row, "Discard for good").click();
    await reload(p);
    await expectRuns(p, ["isolate S3", /crash/, /put question 1$/]);
  });

  test("the front page's run is in the lab, however the visitor gets there", async ({ p, page, context }) => {
    await p.open();
    await p.type("put earlier 1");
    await p.openFront();
    await button(page, "Crash the leader").click();
    await p.runUntilShown(".state[aria-busy=false]", "now leads");
    const link = await page.getByRole("link", { name: "Continue in the lab" }).evaluate((a) => a.href);
    await expect((await openLab(context, link)).story()).toContainText(/Crash S1.*wins term 2/);

    await page.reload();
    await page.getByRole("link", { name: "Lab", exact: true }).click();
    await expect(p.story()).toContainText(/Crash S1.*wins term 2/);
    await expectRuns(p, [/crash leader$/, "put earlier 1"]);
  });

  test("a download has what is on the screen, and a reload stays in its view", async ({ p, page }) => {
    const save = async () => {
      await p.useTool("Share");
      return download(page, p.button("Save as a scenario", page.locator(".menu")));
    };
    await p.open();
    await p.type("put base one");
    await p.show("Scenario");
    await p.editor().fill("# unrun");
    await reload(p);
    await expect(p.editor()).toHaveValue("# unrun");
    expect(await save()).toBe("# unrun");

    await p.show("Cluster");
    await p.type("put later move");
    expect(await save()).toMatch(/put base one.*put later move/s);
    await p.press(page.getByRole("slider"));
    await page.getByRole("slider").press("Home");
    await p.useTool("Share");
    await expect(page.locator(".menu")).toContainText("includes the actions after this moment");
    await p.key("Escape");
    await p.choose("See the text you haven’t run yet");
    await expect(page.locator(".scenario")).toContainText("You haven’t run this text yet");
  });

  test("a single move outlasts a pasted run with the same settings", async ({ p }) => {
    await p.open();
    await p.move("S2", "Crash");
    await p.show("Scenario");
    const text = await p.editor().inputValue();
    await p.edit(text.replace(/^(at \S+) crash S2.*$/m, "$1 isolate S3\n$1 isolate S4"));
    await reload(p);
    await expectRuns(p, ["isolate S3, isolate S4", "crash S2"]);
  });

  for (const way of ["new", "duplicated"]) {
    test(`unrun text outlasts a ${way} tab that replaces it`, async ({ p, page, context }) => {
      await p.open();
      await p.show("Scenario");
      await p.editor().fill("# ESSAY");
      await reload(p);

      // Like "Duplicate tab", window.open copies sessionStorage.
      const opened = context.waitForEvent("page");
      await (way === "new" ? context.newPage() : page.evaluate(() => void window.open("inter-license.txt")));
      const second = new Playground(await opened);
      await second.page.waitForLoadState();
      await second.open();
      await second.show("Scenario");
      await expect(second.editor()).toHaveValue("# ESSAY");
      for (const text of ["# ESSAY 2", "", "# OTHER"]) await second.editor().fill(text);

      await reload(p);
      await p.show("Scenario");
      await expect(p.editor()).toHaveValue("# ESSAY");
      const next = new Playground(await context.newPage());
      for (const tab of [p, second]) await close(tab.page);
      await expectRuns(await next.open(), ["text not yet run · # OTHER", "text not yet run · # ESSAY"]);
    });
  }

  const scenarioWith = (command) => `castaway 1\nmembers 3\nat 1s client you@S1 ${command}\nrun 2s\n`;

  test("a pasted run outlasts another that differs in one line", async ({ p }) => {
    await p.open();
    await p.edit(scenarioWith("put x old"));
    await reload(p);
    await p.edit(scenarioWith("put y second"));
    await p.edit(scenarioWith("put z third"));
    await reload(p);
    await expectRuns(p, [/put z third$/, /put y second$/, /put x old$/]);
  });

  test("a tab returns to its own run after another tab has pasted over it", async ({ p, context }) => {
    await p.open();
    await p.type("put precious 1");
    const second = await openLab(context);
    await second.edit(scenarioWith("put x pasted"));
    await close(second.page);
    await reload(p);
    await expect(p.story()).toContainText("put precious 1");

    // Continuing after a reload adds no version.
    await p.type("put more 2");
    await expectRuns(p, ["put precious 1, put more 2", /put x pasted$/]);
  });

  test("an unsent command outlasts another tab's command", async ({ p, page, context }) => {
    await p.open();
    await page.getByLabel("Command").fill("put unsent");
    const second = await openLab(context);
    await second.type("put sent 1");
    await reload(p);
    await expect(page.getByLabel("Command")).toHaveValue("put unsent");
    await close(page);

    const next = await openLab(context);
    await expect(next.page.getByLabel("Command")).toHaveValue("put unsent");
    await next.type("put unsent 2");
    await expect((await openLab(context)).page.getByLabel("Command")).toHaveValue("");
  });

  test("homework continues from its link after other runs", async ({ p, context }) => {
    const task = "castaway 1\nmembers 3\nat 0s timeout S1\nrun 1s\ngoal 'Crash S2.' member-crashed at S2\n";
    const link = `lab.html${runCastaway(["link", "-"], task).trim()}`;
    await p.open(link);
    await p.move("S2", "Crash");
    await p.startOver();
    await p.type("put other 1");

    const next = await openLab(context, link);
    await expect(next.page.getByLabel("Hand in this link")).toBeVisible();
    await expect(next.headline()).toContainText("S2 is down");
  });

  test("unrun text is what gets downloaded, and outlasts other runs", async ({ p, page, context }) => {
    await p.open();
    await page.getByLabel("Command").fill("put unsent");
    await p.show("Scenario");
    await p.editor().fill("# a thought");
    expect(await download(page, button(page, "Save as a file"))).toBe("# a thought");
    await p.startOver();

    const next = await openLab(context);
    await expect(next.page.getByLabel("Command")).toHaveValue("put unsent");
    await next.show("Scenario");
    await expect(next.editor()).toHaveValue("# a thought");
    await next.choose("Discard your changes");
    await expect(next.editor()).toHaveValue(/^castaway 1/);
  });

  test("a run that plays the same opens without a warning after any change", async ({ p, context }) => {
    const changes = [
      () => p.choose("S2", "Crash"),
      () => p.type("put a 1"),
      () => p.type("watch a"),
      () => p.client("Bob", "Lock"),
      () => p.chooseRule("Quorum"),
      () => p.choose("Back").then(() => p.choose("S3", "Crash")),
      () => p.choose("Undo"),
      () => p.show("Scenario").then(() => p.choose("Another seed")),
    ];
    await p.open();
    for (const change of changes) {
      await change();
      // The new tab sees what a crash of the browser would leave, since the first one hasn't been closed.
      const next = await openLab(context);
      await expect(next.notice(), String(change)).toHaveCount(0);
      await close(next.page);
    }
  });

  test("a run that plays differently is reported, and an unreadable one is kept", async ({ p, context }) => {
    await p.open();
    await p.move("S2", "Crash");
    await p.page.getByRole("slider").press("Home");
    await p.page.goto("inter-license.txt");
    const intact = await openLab(context);
    await expect(intact.notice()).toHaveCount(0);

    // A different latency stands in for a change to the simulator.
    const unreadable = {
      "castaway.visit": "{",
      "castaway.previous-visit": JSON.stringify({ scenario: "castaway 9", time: 0, origin: "x", draft: "" }),
    };
    await p.page.evaluate((added) => {
      for (const [key, text] of Object.entries(localStorage)) localStorage[key] = text.replace("5ms", "6ms");
      Object.assign(localStorage, added);
    }, unreadable);
    const changed = await openLab(context);
    await expect(changed.notice()).toContainText("they play out differently");

    await changed.useTool("Recent runs");
    await changed.press(versions(changed.page).last());
    await expect(changed.notice()).toContainText("can’t be opened");
    await changed.type("put more 1");
    await reload(changed);
    await expectKept(changed.page, unreadable);
  });

  test("edited variants outlast the table, a reload, and the tab", async ({ p, page, context }) => {
    const edit = async (tab) => {
      await tab.show("Many runs");
      await button(tab.page, "Edit variants").click();
    };
    const text = "castaway 1\nmembers 3\nat 0s timeout S1\nrun 200ms\nvariant calm\nvariant other\n";
    await p.open();
    await p.move("S2", "Crash");
    await edit(p);
    await p.editor().fill(text);
    await button(page, "Table").click();
    await button(page, "Edit variants").click();
    await expect(p.editor()).toHaveValue(text);
    await reload(p);
    await expect(p.editor()).toHaveValue(text);
    await button(page, "Run").click();
    await expect(p.editor()).toHaveCount(0);
    await button(page, "Edit variants").click();
    await p.editor().fill(`${text}with not run yet`);

    const next = await openLab(context);
    await next.show("Many runs");
    await expect(next.editor()).toHaveValue(`${text}with not run yet`);
    await next.page.getByText("Saved variants (1)").click();
    await checkLooks(next.page, "variants");
    await button(next.page, "Cancel").click();
    await button(next.page, "Edit variants").click();
    await expect(next.editor()).toHaveValue(text);
    await expect(next.page.getByText("Saved variants (1)"), "the canceled edits are gone").toBeVisible();
  });

  test("Cancel keeps the variants that only another tab has shown", async ({ p, page, context }) => {
    const second = await openLab(context);
    await p.open();
    for (const tab of [p, second]) {
      await tab.show("Many runs");
      await button(tab.page, "Edit variants").click();
    }
    await second.editor().fill("castaway 1\n# precious\n");
    await expect(page.getByText("Saved variants (1)")).toBeVisible();
    await button(page, "Cancel").click();
    expect(Object.values(await stored(page)).join()).toContain("precious");
  });

  test("Back from the front page returns to a changed question", async ({ p, page }) => {
    await p.open("lab.html#q=failover");
    await p.rest();
    await p.type("put question 1");
    await p.openFront();
    await button(page, "Crash the leader").click();
    await page.getByRole("link", { name: "Continue in the lab" }).waitFor();
    await page.goBack();
    await expect(p.story()).toContainText("put question 1");
  });

  test("full storage is reported, evicts nothing, and recovers after a discard", async ({ p, page }) => {
    await p.open();
    await p.type(`put old ${"x".repeat(2000)}`);
    await p.startOver();
    await page.evaluate(() => {
      for (let size = 1 << 22, i = 0; size >= 1; i++) {
        try {
          localStorage[`filler${i}`] = "x".repeat(size);
        } catch {
          size >>= 1;
        }
      }
    });
    await p.type("put new 1");
    await expect(page.getByRole("alert")).toContainText("isn’t saved");
    await checkLooks(page, "storage-full");
    await reload(p);
    await expect(page.getByRole("alert")).toContainText("isn’t saved");
    await expect(p.story()).toContainText("put new 1");

    await p.useTool("Recent runs");
    await expect(versions(page)).toHaveText(["put new 1", /^put old/]);
    await button(page, "Discard").last().click();
    await button(page, "Discard for good").click();
    await expect(page.getByRole("alert")).toHaveCount(0);
    expect(Object.values(await stored(page)).some((text) => text.includes("put new 1"))).toBe(true);
  });

  test("blocked storage is reported, and runs last as long as the page", async ({ p, page }) => {
    await page.addInitScript(() => {
      const get = () => {
        throw new DOMException("denied", "SecurityError");
      };
      for (const area of ["localStorage", "sessionStorage"]) Object.defineProperty(globalThis, area, { get });
    });
    await p.open();
    await expect(page.getByRole("alert")).toHaveCount(0);
    await p.type("put mine 1");
    await button(page.getByRole("alert"), "OK").click();
    await p.startOver();
    await p.choose("Back to your run");
    await expect(p.story()).toContainText("put mine 1");
  });
});

test.describe("the course", () => {
  test.use({ manualClock: false, contextOptions: { reducedMotion: "reduce" } });

  async function openTab(context, url) {
    const page = await context.newPage();
    await page.goto(url);
    return page;
  }

  async function play(page, ...moves) {
    for (const move of moves) {
      await makeMove(page, move);
      await new Site(page).settled();
    }
  }

  const steps = (page) => page.locator(".story-steps li:not(.next)");

  test("solved homework outlasts its tab, a second tab, and somebody else's link", async ({ context }) => {
    const url = "lessons.html#02-lost-write&homework=7";
    const [first, second] = [await openTab(context, url), await openTab(context, url)];
    await play(first, "cut S1", "write Ann sushi S1", "crash S1", "read Bob S3");
    const link = await first.getByLabel("Hand in this link").inputValue();
    await close(first);
    const next = await openTab(context, url);
    await expect(next.getByLabel("Hand in this link")).toHaveValue(link);

    await next.goto(`${url}&moves=cut-S3`);
    await expect(steps(next)).toHaveCount(1);
    await next.goto(url);
    await expect(next.getByLabel("Hand in this link")).toHaveValue(link);

    await button(next, "Start over").click();
    await expect(steps(next)).toHaveCount(0);
    await expect(next.getByLabel("Hand in this link")).toHaveValue(link);
    await expect((await openTab(context, url)).getByLabel("You’ve solved this before")).toHaveValue(link);
    await play(second, "cut S2");
    await close(second);
    const friend = await openTab(context, `${url}&moves=cut-S3`);
    await expect(steps(friend)).toHaveCount(1);
    await play(friend, "cut S1");
    await friend.getByText("Saved work (4)").click();
    await checkLooks(friend, "saved-homework");
    await versions(friend).filter({ hasText: "read Bob S3" }).click();
    await expect(friend.getByLabel("Hand in this link")).toHaveValue(link);
  });

  test("a half-played lesson continues, or begins again", async ({ context }) => {
    const first = await openTab(context, "lessons.html#02-lost-write");
    await play(first, "cut S1", "write Ann sushi S1");
    await close(first);
    const next = await openTab(context, "lessons.html#02-lost-write");
    await expect(steps(next)).toHaveCount(2);
    await next.setViewportSize({ width: 375, height: 700 });
    await next.getByText("Saved work (1)").click();
    await expect(button(next, "Begin again")).toBeInViewport({ ratio: 0.9 });
    await button(next, "Begin again").click();
    await play(next, "cut S2");
    await next.reload();
    await expect(steps(next)).toHaveText([/^S2 is cut off/]);
    await expect(next.getByText("Saved work (2)")).toBeVisible();
  });

  test("a place that can't be read isn't overwritten", async ({ page }) => {
    const unreadable = {
      "castaway.lesson.02-lost-write.0": "phase=run&run=0&source=you&moves=crash-S1.ask-S2",
      "castaway.lesson.06-wrong-winner.0": "phase=new&moves=cut-S1",
      "castaway.lesson.exercise-counter": "place={",
    };
    await page.goto("learn.html");
    await page.evaluate((places) => void Object.assign(localStorage, places), unreadable);
    for (const name of ["02-lost-write", "06-wrong-winner"]) {
      await page.goto(`lessons.html#${name}`);
      await page.reload();
      await page.getByText("Saved work (1)").waitFor();
      await new Site(page).settled();
      await play(page, "cut S1");
      await expect(page.getByText("Saved work (2)")).toBeVisible();
    }
    await page.goto("lessons.html#exercise-counter");
    await page.getByLabel("increment: then").fill("put n 1");
    await expect(page.getByText("Saved work (2)")).toBeVisible();
    await expectKept(page, unreadable);
  });

  test("two tabs keep both answers, and a refuted one can be handed in", async ({ context }) => {
    const url = "lessons.html#exercise-counter";
    const [first, second] = [await openTab(context, url), await openTab(context, url)];
    await second.getByLabel("increment: then").waitFor();
    await first.getByLabel("increment: then").fill("put n $v+1");
    await second.getByLabel("increment: then").fill("put n 2");
    await first.reload();
    await expect(first.getByLabel("increment: then")).toHaveValue("put n $v+1");
    await button(first, "Attack my fix").click();
    expect(await download(first, button(first, "Download your answer"))).toContain("put n $v+1");
    await checkLooks(first, "refuted-answer");
    await close(first);
    await second.getByText("Saved work (2)").click();
    await expect(versions(second)).toHaveText(["put n $v+1", "put n 2"]);
  });

  for (const [url, title, field] of [
    ["lessons.html#exercise-counter", "Saved work", (page) => page.getByLabel("increment: then")],
    ["lessons.html#rules&only=quorum", "Other saved answers", (page) => page.getByRole("textbox")],
  ]) {
    test(`an answer at ${url} outlasts a tab that replaces it`, async ({ context }) => {
      const first = await openTab(context, url);
      await field(first).fill("essay");
      const second = await openTab(context, url);
      await expect(field(second)).toHaveValue("essay");
      for (const text of ["", "other"]) await field(second).fill(text);
      await close(first);
      await close(second);

      const next = await openTab(context, url);
      await expect(field(next)).toHaveValue("other");
      await next.getByText(title).click();
      await expect(versions(next).filter({ hasText: "essay" })).toHaveCount(1);
    });
  }

  test("Figure 2 opens the sheet that was edited last, and keeps the other answers", async ({ context }) => {
    const values = (page) => page.getByRole("textbox").evaluateAll((all) => all.map((f) => f.value));
    const sheet = "lessons.html#rules&only=forget-vote,free-to-vote,quorum";
    const bookmark = `${sheet}&forget-vote=old1&free-to-vote=old2&quorum=old3`;
    const first = await openTab(context, bookmark);
    await expect(first.getByRole("textbox")).toHaveCount(3);
    expect(await stored(first), "looking at a link saves nothing").toEqual({});
    await first.getByRole("textbox").nth(0).fill("new1");

    const second = await openTab(context, sheet);
    await expect.poll(() => values(second)).toEqual(["new1", "old2", "old3"]);
    await second.getByRole("textbox").nth(1).fill("new2");
    await first.getByRole("textbox").nth(2).fill("new3");
    await close(first);
    await close(second);

    const old = await openTab(context, bookmark);
    await old.getByRole("textbox").nth(2).pressSequentially("xy");
    const next = await openTab(context, sheet);
    await expect.poll(() => values(next)).toEqual(["old1", "old2", expect.stringContaining("xy")]);
    for (const list of await next.getByText("Other saved answers").all()) await list.click();
    await expect(versions(next)).toContainText(["new1", "new2", "new3"]);
    await checkLooks(next, "other-answers");
    await versions(next).getByText("new3").click();
    await expect.poll(() => values(next)).toEqual(["old1", "old2", "new3"]);
    const last = await openTab(context, sheet);
    await expect.poll(() => values(last)).toEqual(["old1", "old2", "new3"]);
  });

  test("Figure 2 confirms a returning student's answers, and an erased one stays erased", async ({
    context,
  }) => {
    const url = "lessons.html#rules&only=forget-vote,quorum";
    const first = await openTab(context, url);
    await first.getByRole("textbox").nth(0).fill("true");
    await first.getByRole("textbox").nth(1).fill("votes > members / 2");
    await expect(first.locator(".w-score")).toContainText("No answer has been checked yet");
    await close(first);

    const second = await openTab(context, url);
    await expect(second.locator(".w-score")).toContainText("1 of 2 match the paper, and 1 isn’t checked yet");
    await second.getByRole("textbox").nth(0).fill("");
    await second.goto("learn.html");
    await second.goto(url);
    for (const page of [second, await openTab(context, url)]) {
      await expect(page.getByRole("textbox").nth(0)).toHaveValue("");
      await page.getByText("Other saved answers (1)").click();
      await expect(page.locator(".version")).not.toContainText("open now");
    }
  });

  test("Learn follows the lessons in other tabs", async ({ context }) => {
    const learn = await openTab(context, "learn.html");
    await expect(learn.getByRole("link", { name: "Start: Invent Raft" })).toBeVisible();
    const lesson = await openTab(context, "lessons.html#02-lost-write");
    await play(lesson, "cut S1");
    await expect(learn.getByRole("link", { name: "Continue: Invent Raft" })).toHaveAttribute(
      "href",
      /02-lost/,
    );
    await lesson.evaluate(() => localStorage.setItem("castaway.lessons", "02-lost-write"));
    await expect(learn.locator("li.done")).toHaveCount(1);
  });

  test("replacing the whole text starts a new table, and editing it doesn't", async ({ context }) => {
    const page = await openTab(context, "logs.html");
    await button(page, "Edit as text").click();
    await page.getByRole("textbox").fill("1\n1\n2");
    await expect(page).toHaveURL(/t=1\/1\/2$/);
    await page.keyboard.type(" 2");
    await expect(page).toHaveURL(/t=1\/1\/2\.2$/);
    await page.getByRole("textbox").fill("3\n3\n3");
    await expect(page).toHaveURL(/t=3\/3\/3$/);
    await page.reload();
    await page.getByText("Saved tables").click();
    await expect(versions(page)).toHaveText([/3.*3.*3/, /1.*1.*2 2/]);

    await versions(page).last().click();
    await button(page, "Undo").click();
    await button(page, "Start a new table").click();
    await expect(versions(page)).toHaveCount(2);
  });

  test("a table outlasts practice, examples, and links, and so does malformed text", async ({ context }) => {
    const page = await openTab(context, "logs.html#t=1.2/1.2/1");
    const table = (tab) => tab.getByRole("img").first();
    await button(page, "S3, index 2: add an entry").click();
    await page.keyboard.type("2");
    await page.getByRole("link", { name: "Practice" }).click();
    await page.getByRole("link", { name: "Enter a table" }).click();
    await expect(table(page)).toHaveAccessibleName(/S3: 1 2\.$/);

    await page.getByLabel("Start from").selectOption("Empty logs");
    await button(page, "Edit as text").click();
    await page.getByRole("textbox").fill("1\n1\n3");
    await expect(page).toHaveURL(/t=1\/1\/3$/);
    await page.getByRole("textbox").fill("1\n1\n3 oops");
    await close(page);

    const next = await openTab(context, "logs.html");
    await expect(next.getByRole("textbox")).toHaveValue("1\n1\n3 oops");
    await next.getByText("Saved tables (2)").click();
    await checkLooks(next, "saved-tables");
    await versions(next).last().click();
    await expect(table(next)).toHaveAccessibleName(/S3: 1 2\.$/);
  });

  for (const url of ["logs.html#homework=936764", "logs.html#practice=6&seed=1"]) {
    test(`the answers at ${url} outlast the tab`, async ({ context }) => {
      const page = await openTab(context, url);
      for (const name of ["S2", "S3", "S3", "1"]) await button(page, name).click();
      await close(page);
      const next = await openTab(context, url);
      await expect(next.getByRole("button", { pressed: true })).toHaveText(["S2", "1"]);
    });
  }

  test("the site asks for persistent storage only after the visitor has made something", async ({
    context,
  }) => {
    let requests = 0;
    await context.exposeFunction("noteRequest", () => void requests++);
    await context.addInitScript(() => {
      if (navigator.storage) navigator.storage.persist = () => globalThis.noteRequest();
    });
    const count = (page) => page.evaluate(() => globalThis.noteRequest()).then(() => --requests);

    const page = await context.newPage();
    await new Site(page).openFront();
    await new Playground(page).open();
    for (const [url, shown] of [
      ["logs.html", ".claim"],
      ["lessons.html#cas-1-missing-pizza", ".story-buttons"],
      ["terminal.html", ".empty"],
    ]) {
      await page.goto(url);
      await page.locator(shown).first().waitFor();
      await new Site(page).settled();
    }
    expect(await count(page)).toBe(0);

    await page.getByLabel("Command").fill("put a 1");
    await page.keyboard.press("Enter");
    await expect(page.getByRole("img", { name: /^Keys by revision/ })).toBeVisible();
    expect(await count(page)).toBe(1);
  });
});
