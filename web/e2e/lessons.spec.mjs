// The Raft lessons, played by mouse and by keyboard. go test ./internal/teach/raftplay covers many more orders.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";
import { audit, expect, main, screenshot, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";

/** Opens a lesson; resolves once a move can be made. */
async function open(site, name) {
  await site.page.goto(`lessons/${name}.html`);
  await expect(site.page.locator(".offer").first()).toBeVisible();
  await site.settled();
}

async function click(site, locator) {
  await locator.click();
  await site.settled();
}

const button = (site, name) => site.page.getByRole("button", { name });

const skip = (site) => click(site, site.page.getByRole("button", { name: "Skip", exact: true }));

/** Makes moves, and skips their animations. */
async function play(site, ...moves) {
  for (const move of moves) {
    await click(site, typeof move === "string" ? button(site, move) : move);
    await skip(site);
  }
}

test("every Raft lesson survives random clicks, wide and narrow", async ({ page, site }) => {
  await page.goto("lessons.html");
  const pdf = (await page.pdf({ format: "A4" })).toString("latin1");
  expect(pdf.match(/\/Type \/Page\b/g).length).toBe(1);
  const names = await page
    .locator(".lesson-groups section:first-child ol a")
    .evaluateAll((links) => links.map((a) => a.href.replace(/^.*\/|\.html$/g, "")));
  const files = readdirSync(join(root, "internal", "teach", "lessons", "en")).filter((f) =>
    f.endsWith(".scenario"),
  );
  expect(names.map((name) => `${name}.scenario`)).toEqual(files.sort());
  let state = 1;
  const random = (n) => {
    state = (state * 48271) % 2147483647;
    return state % n;
  };
  for (const [i, name] of names.entries()) {
    await page.setViewportSize(i % 2 ? { width: 390, height: 844 } : { width: 1440, height: 900 });
    await page.evaluate((hash) => location.assign(hash), `#${name}`); // one engine for all
    await click(site, page.locator(".guess label").first());
    await site.key("ArrowRight");
    await expect(page.locator(".goal.done"), "the arrow key makes no move").toHaveCount(0);
    const essay = await page.locator(".concept > p").allTextContents();

    const offers = page.locator(".offer");
    for (let moves = 0; moves < 2 && (await offers.count()) > 0; moves++) {
      await play(site, offers.nth(random(await offers.count())));
      await expect(page.locator(".narration p").last(), name).toBeVisible();
    }
    await click(site, page.locator(".experiment input[type=radio]").last());
    await expect(page.locator(".dead-end"), name).toHaveCount(0);
    await expect(page.locator(".concept[aria-current]"), name).toHaveCount(1);
    await expect(page.locator(".concept > p"), "all text stays").toHaveText(essay);
    await expectFitsWidth(page);
    await audit(page, name);
  }
});

test("a lesson by keyboard alone, and the same run in the lab", main, async ({ page, site }) => {
  await open(site, "07-two-leaders");
  await page.locator(".guess input").first().focus();
  await page.keyboard.press("ArrowDown"); // moves between the answers, and chooses none yet
  await site.key("Enter");
  await button(site, "Isolate S1").focus();
  await site.key("Enter");
  // The focus goes to Pause, and after the animation to the next move.
  await site.key("Space");
  await site.runFrames(20);
  await expect(page.locator(".narration p")).toHaveCount(1);
  await site.key("ArrowRight");
  await expect(page.locator(".narration p").last()).toContainText("S3 timed out");
  await site.key("Space");
  await site.runUntilShown(".offer", "put");
  await expect(page.locator(".narration")).toContainText("S3 won the election for term 2");
  for (let moves = 0; moves < 2; moves++) {
    await site.key("Enter");
    await button(site, "Skip").press("Enter");
    await site.settled();
  }
  await expect(page.locator(".requests li")).toHaveText([/no response$/, /OK$/]);
  await screenshot(page, "lesson");
  await button(site, "Open in the lab").press("Enter");
  await expect(page.locator(".f-member.leader")).toHaveCount(2);
});

test("log repair, one message at a time, and under the wrong rule", main, async ({ page, site }) => {
  await open(site, "08-log-repair");
  const crashed = page.locator(".logs-row").last();
  await expect(crashed.locator(".logs-entry:not(.committed)"), "nobody has committed x = 8").toContainText([
    /x = 8/,
  ]);
  await click(site, button(site, "Show: Back up, and try again"));
  const moving = page.locator(".r-card:enabled");
  await click(site, button(site, "Step"));
  await expect(moving).toContainText(/prevLogIndex.* 4.*prevLogTerm.* 2.*x = 3AppendEntries/);
  await expect(page.locator(".r-guide")).toHaveText("term 2 ≠ term 1");
  await expect(crashed).toContainText("matchIndex 0, nextIndex 5");
  await audit(page, "a message in flight");

  await click(site, button(site, "Step"));
  await expect(moving).toContainText("Rejected");
  await click(site, button(site, "← Back"));
  await click(site, moving);
  await click(site, button(site, "Hold"));
  await skip(site);
  await expect(moving).toContainText("held");
  await click(site, moving);
  await click(site, button(site, "Drop"));
  await skip(site);
  await expect(moving).toHaveCount(0);
  const states = page.locator(".r-machine b");
  await expect(states).toHaveText(Array(3).fill("x = 3, y = 2"));

  await click(site, page.getByLabel("Wrong"));
  await expect(states.last()).toHaveText("x = 3, y = 9");
  await page.getByRole("slider").fill("0");
  await expect(states).toHaveText(Array(3).fill("x = 3, y = 1"));
});

test("an embedded figure has the reader's moves and rule", async ({ page, site }) => {
  for (const [name, section, shown] of [
    ["06-commit", "Applying too early", ".replication"],
    ["20-cas-counter", "A transaction", ".k-keys"],
  ]) {
    await open(site, name);
    await click(site, button(site, `Show: ${section}`));
    if (await button(site, "Skip").isVisible()) await skip(site);
    const figure = await page.locator(shown).textContent();
    await button(site, "Embed").click();
    const [, url] = /src="(.*?)"/.exec(await page.locator(".embed code").textContent());

    await page.setViewportSize({ width: 960, height: 760 });
    await page.goto(url.replaceAll("&amp;", "&"));
    await expect(page.locator(shown)).toHaveText(figure);
    await expect(page.locator(".lesson-text")).toBeHidden();
    await expect(page.locator(shown)).toBeInViewport({ ratio: 1 });
    await page.setViewportSize({ width: 1440, height: 900 });
  }
});

test("a dead end on a phone, the way out, and the quiz", async ({ page, site }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(site, "10-figure-8");
  await click(site, page.getByLabel("Yes"));
  await play(site, "Time out S1");
  for (const shown of [page.locator(".replication"), page.locator(".concept[aria-current] h2")])
    await expect(shown).toBeInViewport({ ratio: 1 });
  await play(site, "Restart S3");
  await expect(page.locator(".dead-end")).toContainText("S1 must be down when S3 restarts");
  await audit(page, "a dead end");
  await click(site, button(site, "Undo what led here"));
  await play(site, "Crash S1", "Restart S3", "Time out S3", "Time out S3");
  await expect(page.locator(".lesson-text .guess-result")).toContainText("You said: “Yes”. Right.");
  await click(site, button(site, "Test yourself"));
  await audit(page, "a quiz");
  // Wrong answers, until all questions have been seen with their solutions, don't complete the lesson.
  const solutions = new Map();
  const next = page.getByRole("link", { name: /^Next/ });
  const progress = () => page.evaluate(() => localStorage.getItem("castaway.lessons"));
  while (!(await next.isVisible())) {
    expect(await progress()).toBeNull();
    if (solutions.size > 0) await click(site, button(site, "Another question"));
    const logs = await page.locator(".stage").textContent();
    await click(site, page.getByLabel(solutions.get(logs) ?? "1", { exact: true }));
    await click(site, button(site, "Check"));
    solutions.set(logs, await page.locator(".quiz .correct").textContent());
  }
  expect(await progress()).toBe("10-figure-8");
  await expectFitsWidth(page);
});

test("lessons in both themes, and as a lecture", async ({ page, site }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  for (const [colorScheme, name, move] of [
    ["dark", "03-split-vote", "Crash S1"],
    ["dark", "08-log-repair", "put x 3"],
    ["light", "18-find-the-bug", "Write x = 2"],
  ]) {
    await page.emulateMedia({ colorScheme });
    await page.goto("lessons.html");
    await expect(page.locator(".lesson-groups li").first()).toBeVisible();
    await audit(page, `lessons, ${colorScheme}`);
    await open(site, name);
    await click(site, button(site, new RegExp(move.replaceAll(" ", "\\s"))));
    await site.runUntilShown(".offer");
    await audit(page, `after a move, ${colorScheme}`);
  }
  await site.key("p");
  await site.key("PageUp");
  await expect(button(site, "Step")).toBeVisible();
});

test("a reload keeps the moves, the rule and the prediction of a lesson", async ({ page, site }) => {
  await open(site, "07-two-leaders");
  await click(site, page.getByLabel("Neither"));
  await play(site, "Isolate S1", "put x 1", "put x 2");
  await click(site, button(site, "Undo"));
  const shown = await page.locator("main").textContent();
  await page.reload();
  await expect(page.locator("main")).toHaveText(shown);
  await click(site, page.getByLabel("Check"));
  await page.reload();
  await expect(page.locator(".narration")).toContainText("S1 is not the leader");
  await click(site, button(site, "Start over"));
  await page.reload();
  await expect(button(site, "Isolate S1")).toBeVisible();
  await expect(page.getByLabel("Paper")).toBeChecked();
  await expect(page.locator(".goal.done")).toHaveCount(0);
});

test("a lesson starts over if its stored moves are stale or malformed", async ({ page, site }) => {
  await page.goto("lessons.html");
  for (const [name, valid, firstStep] of [
    ["07-two-leaders", "isolate S1", ".guess"],
    ["20-cas-counter", "step A", ".offer"],
  ]) {
    for (const stored of [
      JSON.stringify({ moves: [valid, "crash S9"], guess: "<b>no such choice" }),
      JSON.stringify({ moves: Array(2000).fill(valid) }),
      JSON.stringify({ moves: [1, null], changes: ["members 9"], guess: {} }),
      "null",
      "{",
    ]) {
      const key = `castaway.lesson.${name}`;
      await page.evaluate(([k, v]) => sessionStorage.setItem(k, v), [key, stored]);
      await page.goto(`lessons.html#${name}`);
      await expect(page.locator(firstStep).first(), stored.slice(0, 60)).toBeVisible();
      await site.settled();
      expect(await page.evaluate((k) => JSON.parse(sessionStorage.getItem(k)).moves, key)).toEqual([]);
      await expect(page.locator(".dead-end")).toHaveCount(0);
      await page.goto("lessons.html#");
      await expect(page.locator(".overview")).toBeVisible();
    }
  }
});
