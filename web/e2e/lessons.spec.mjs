// The Raft lessons, played by mouse and by keyboard. go test ./teach/internal/raftpage checks what their runs do.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";
import { audit, expect, main, screenshot, test } from "./fixtures.mjs";
import { gifComment, recording } from "./gif.mjs";
import { findFigureProblems } from "./layout.mjs";

test.use({ manualClock: false });

const files = readdirSync(join(root, "teach", "lessons", "en"));
const names = files.filter((file) => file.endsWith(".scenario")).map((file) => file.replace(".scenario", ""));

const button = (page, name) => page.getByRole("button", { name });
const next = (page) => page.locator(".story-buttons .primary-button");
const key = (page) => page.locator(".story-key");

/** Opens a lesson. Unlike its prerendered page, this address shows it only once it responds. */
async function open(page, name) {
  await page.goto("about:blank");
  await page.goto(`lessons.html#${name}`);
  await next(page).waitFor();
  await page.evaluate(() => document.fonts.ready);
}

/** Presses a key until the main button has one of the given labels, and calls `visit` in each state. */
async function playUntil(page, label, visit = () => {}, press = "Enter") {
  for (await visit(); !label.test(await next(page).textContent()); await visit())
    await next(page).press(press);
}

for (const [device, width, height] of [
  ["laptop", 1280, 720],
  ["phone", 390, 664],
  ["projector", 1280, 720],
]) {
  test(`every state of every lesson fits a ${device}`, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({
      reducedMotion: "reduce",
      colorScheme: device === "projector" ? "dark" : "light",
    });
    const problems = [];

    for (const name of names) {
      await open(page, name);
      if (device === "projector" && name === names[0]) await page.keyboard.press("P");
      let state = 0;
      const visit = async () => {
        const where = `${name}-${String(state++).padStart(2, "0")}`;
        const found = await page.evaluate(
          findFigureProblems,
          ".f-scene, .story-key, .primary-button, .strip a",
        );
        problems.push(...found.map((problem) => `${where}: ${problem}`));
        await screenshot(page, `${device}-${where}`);
      };

      await playUntil(page, /^Replay/, visit);
      const fixes = await page.getByRole("radio").count();
      for (let fix = 0; fix < fixes; fix++) {
        await page.getByRole("radio").nth(fix).check();
        await page.keyboard.press("Enter");
        await playUntil(page, /^(Keep|Try another)/, visit);
        const isRemedy = (await next(page).textContent()).startsWith("Keep");
        expect((await page.locator(".f-client.harm").count()) === 0, `${name}, fix ${fix}`).toBe(isRemedy);

        await next(page).press("Enter");
        await visit();
        if (fix < fixes - 1) await playUntil(page, /^Replay/, undefined, "ArrowLeft");
      }
    }
    expect(problems).toEqual([]);
  });
}

test("a lesson by keyboard alone, with free moves, and the same run in the lab", main, async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await open(page, "02-lost-write");
  await playUntil(page, /^Find a fix/);
  await expect(key(page)).toHaveText("Ann was told OK, but her write is gone.");
  await expect(page.getByRole("img")).toHaveAccessibleName(
    /S1, is down.*Ann, write sushi: OK. Bob, read lunch: pizza/,
  );
  await expect(page.locator(".story-steps")).toContainText("S1 to S2: #2 sushi, lost.");
  await audit(page, "the harm");

  // The focus goes to the fixes, and back to the button.
  for (const press of ["Enter", "ArrowUp", ...Array(6).fill("Enter")]) await page.keyboard.press(press);
  await expect(page.getByRole("heading")).toHaveText("You just invented the quorum");
  await expect(page.locator(".strip .earned")).toHaveText([/One leader/, /Quorum/]);
  await audit(page, "the names");

  await button(page, "Try to break it again").press("Enter");
  await button(page, "Restart").press("Enter");
  await expect(button(page, "Crash")).toBeFocused();
  await button(page, "Reconnect").press("Enter");
  await expect(page.locator(".story-news")).toContainText("S1 erased #2 sushi and stored #2 sushi");
  await audit(page, "free moves");

  await page.getByRole("link", { name: "Open in the lab" }).press("Enter");
  await expect(page.locator(".diagram .f-member.follower")).toHaveCount(2);
});

test("the front page leads into lesson 1, where a click skips a flight", async ({ page }) => {
  await page.goto("");
  await page.getByRole("link", { name: "Invent Raft yourself" }).click();
  await expect(key(page)).toHaveText("Can you send Ann and Bob to different lunches?");

  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(3_600_000);
  await open(page, names[0]);
  await next(page).click();
  await page.clock.runFor(800);
  await expect(page.locator(".f-message")).toHaveText(["pizza"]);
  await expect(page.locator(".f-request")).toContainText("waiting");
  await expect(page.locator(".story-steps")).toHaveCount(0);

  await next(page).click();
  await expect(page.locator(".f-message")).toHaveText(["OK", "pizza"]);
  await expect(page.locator(".story-steps li")).toHaveCount(1);
});

test("the README's recording is up to date", main, () => {
  const comment = gifComment(readFileSync(recording.path));
  expect(comment, "run make screenshots, and commit the images").toBe(recording.comment());
});

test("a reload and an embedded figure keep the place", async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "reduce", colorScheme: "dark" });
  await open(page, "07-leftover");
  await playUntil(page, /^Try another/);
  await next(page).click();
  await audit(page, "a failed fix, dark");
  await page.reload();
  await expect(page.locator(".story-choice small")).toHaveText("The drink is right, but the tacos stay.");

  await followEmbed(page);
  await expect(page.locator(".story-choice small")).toHaveCount(1);
  await expect(page.locator(".strip")).toBeHidden();
  expect(await page.evaluate(findFigureProblems, ".f-scene, .primary-button")).toEqual([]);

  await page.goto("lessons/16-cas-counter.html");
  await page.locator(".offer").first().waitFor();
  await button(page, "Show: A transaction").click();
  await expect(button(page, "Undo")).toBeEnabled();
  const keys = await page.locator(".k-keys").textContent();
  await followEmbed(page);
  await expect(page.locator(".k-keys")).toHaveText(keys);
  await expect(page.locator(".lesson-text")).toBeHidden();
});

async function followEmbed(page) {
  await button(page, "Embed").click();
  const [, url] = /src="(.*?)"/.exec(await page.locator(".embed code").textContent());
  await page.setViewportSize({ width: 960, height: 760 });
  await page.goto(url.replaceAll("&amp;", "&"));
}

test("the overview fits a sheet, and says if a link names no lesson", async ({ page }) => {
  await page.goto("lessons.html");
  const texts = files.filter((file) => file.endsWith(".md"));
  await expect(page.locator(".lesson-groups ol a")).toHaveCount(texts.length);
  await audit(page, "the overview");
  const pdf = (await page.pdf({ format: "A4" })).toString("latin1");
  expect(pdf.match(/\/Type \/Page\b/g).length).toBe(1);

  await expect(page.getByRole("alert")).toHaveCount(0);
  for (const url of ["lessons.html#11-no-op", "lessons.html?figure#11-no-op&move=heal"]) {
    await page.goto(url);
    await expect(page.getByRole("alert")).toContainText("There is no lesson “11-no-op”.");
  }
  await page.goto("lessons.html#lessons/07-two-leaders&homework=5");
  await expect(page.getByRole("alert")).toContainText("outdated");
});

test("a CAS lesson starts over if its stored moves are stale or malformed", async ({ page, site }) => {
  const storageKey = "castaway.lesson.16-cas-counter";
  for (const stored of [
    JSON.stringify({ moves: ["step A", "crash S9"], guess: "<b>no such choice" }),
    JSON.stringify({ moves: Array(2000).fill("step A") }),
    JSON.stringify({ moves: [1, null], guess: {} }),
    "null",
    "{",
  ]) {
    await page.goto("lessons.html#");
    await expect(page.locator(".overview")).toBeVisible();
    await page.evaluate(([k, v]) => sessionStorage.setItem(k, v), [storageKey, stored]);
    await page.goto("lessons.html#16-cas-counter");
    await expect(page.locator(".offer").first(), stored.slice(0, 60)).toBeVisible();
    await site.settled();
    expect(await page.evaluate((k) => JSON.parse(sessionStorage.getItem(k)).moves, storageKey)).toEqual([]);
    await expect(page.locator(".dead-end")).toHaveCount(0);
  }
});

test("wrong answers to a quiz don't complete its lesson", async ({ page }) => {
  await page.goto("lessons.html#19-leases");
  await button(page, "Test yourself").click();
  await audit(page, "a quiz");

  const solutions = new Map();
  const progress = () => page.evaluate(() => localStorage.getItem("castaway.lessons"));
  while (!(await page.getByRole("link", { name: /^Next/ }).isVisible())) {
    expect(await progress()).toBeNull();
    if (solutions.size > 0) await button(page, "Another question").click();
    const question = await page.locator(".stage").textContent();
    const known = solutions.get(question);
    await (known ? page.getByLabel(known, { exact: true }) : page.locator(".quiz input").first()).click();
    await button(page, "Check").click();
    solutions.set(question, await page.locator(".quiz .correct").textContent());
  }
  expect(await progress()).toBe("19-leases");
});
