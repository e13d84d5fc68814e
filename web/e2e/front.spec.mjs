// The front page, as a first-time visitor uses it.
import { serveLikeMakePlay } from "./browser.mjs";
import { expect, main, screenshot, test } from "./fixtures.mjs";

/** Plays until the sentence below the figure contains a text. */
const runUntilStatus = (site, text) => site.runUntilShown(".state", text);

/** Selects the value of the counter at each member. */
const counters = ".f-member text:nth-of-type(2)";

/** Locates a member of the figure. A click isolates or reconnects it. */
const member = (page, name) =>
  page.getByRole("button", { name: new RegExp(`^${name}, .*: (isolate|reconnect)$`) });

test(
  "front page: the majority continues without an isolated leader, whose log is then repaired",
  main,
  async ({ page, site }) => {
    await site.openFront();
    await expect(page.locator(counters)).toHaveText(["17", "17", "17", "17", "17"]);
    await runUntilStatus(site, "S1 leads.");
    await page.getByRole("button", { name: "Isolate the leader" }).click();
    await runUntilStatus(site, "S1 is isolated.");
    await runUntilStatus(site, "asks for votes.");
    await runUntilStatus(site, "leads now. Four keep counting. S1 has no majority and can't write.");
    await screenshot(page, "front-isolated");
    await expect(page.locator(".figure")).toContainText("no majority:1 of 5");
    await expect(page.locator(".figure")).toContainText("no response");
    // The others keep counting, and S1 falls behind.
    await site.runUntil((selector) => {
      const all = [...document.querySelectorAll(selector)];
      const [alone, ...others] = all.map((t) => Number(t.textContent));
      return Math.max(...others) >= 20 && alone < Math.max(...others);
    }, counters);
    await page.getByRole("button", { name: "Reconnect S1", exact: true }).click();
    await runUntilStatus(
      site,
      "S1 is back. Its last +1 was never committed, so the new leader's log overwrites it.",
    );
    await screenshot(page, "front-healed");
    await site.runUntilShown(".figure .f-strike");
    await site.runUntil((selector) => {
      const all = [...document.querySelectorAll(selector)].map((t) => t.textContent);
      return Number(all[0]) >= 20 && new Set(all).size === 1;
    }, counters);
  },
);

test("front page: isolating three members stops progress but loses nothing", async ({ page, site }) => {
  await site.openFront();
  for (const name of ["S1", "S2", "S3"]) await member(page, name).click();
  await runUntilStatus(site, "You have stopped them. A change needs 3 of the 5, and no 3 are connected.");
  await expect(page.locator(counters)).toHaveCount(5);
  const max = Math.max(...(await page.locator(counters).allTextContents()).map(Number));
  await page.getByRole("button", { name: "Reconnect all" }).click();
  await runUntilStatus(site, "nothing was lost.");
  await site.runUntil(
    ([selector, n]) => [...document.querySelectorAll(selector)].every((t) => Number(t.textContent) > n),
    [counters, max],
  );
});

/** Runs in the page: returns the highest number at any member. */
const highestCount = (selector) =>
  Math.max(...[...document.querySelectorAll(selector)].map((t) => Number(t.textContent)));

/** Clicks, and checks that the count exceeds every earlier one within 8 s of the page's clock. */
async function expectCountingAfter(site, click) {
  await click();
  await site.settled();
  const before = await site.page.evaluate(highestCount, counters);
  const counts = `([selector, n]) => (${highestCount})(selector) > n`;
  await site.runUntil(counts, [counters, before], { maxFrames: 8000 / site.frameTime });
}

for (const reducedMotion of ["no-preference", "reduce"]) {
  test(`front page: counting resumes within 8 s of a click, motion ${reducedMotion}`, async ({
    page,
    site,
  }) => {
    await page.emulateMedia({ reducedMotion });
    site.frameTime = 200;
    await site.openFront();
    const button = () => page.locator(".primary-button").click();
    const on = (name) => () => member(page, name).click();
    const leader = () => page.getByRole("button", { name: /^S\d, leader.*: isolate$/ }).click();
    // Each click comes after another number of frames, and so in another phase of an increment.
    for (const [frames, click] of [
      [5, button],
      [3, leader],
      [11, on("S1")],
      [0, button],
    ]) {
      await site.runFrames(frames);
      await expectCountingAfter(site, click);
    }
  });
}

test("front page: reconnecting one member leaves the others isolated", async ({ page, site }) => {
  await site.openFront();
  for (const name of ["S1", "S2", "S3", "S4"]) await member(page, name).click();
  await expect(member(page, "S5")).toHaveAccessibleName(/isolate$/);
  await member(page, "S2").click();
  await site.runFrames(30);
  await expect(page.locator(".state")).toContainText("You have stopped them.");
  await expectCountingAfter(site, () => member(page, "S3").click());
  await expect(page.locator(".state")).toContainText("S1 and S4");
  await expect(page.locator(counters).nth(3)).toHaveText("17");
});

test("front page: a failed comparison is explained", async ({ page, site }) => {
  await site.openFront();
  await runUntilStatus(
    site,
    "Client B's swap fails. The number has changed since it was read. Nothing is written",
  );
  await expect(page.locator(".figure")).toContainText(/no: it was \d+/);
  await screenshot(page, "front-refused");
  await page.getByRole("button", { name: "Copy the figure for a slide" }).click();
  const [, src] = /^<iframe src="(.+\?figure)" /.exec(await page.locator(".embed code").textContent()) ?? [];
  await site.openFront(src);
  await expect(page.locator("[data-figure] .f-member").first()).toBeVisible();
  await expect(page.locator("a:visible")).toHaveCount(0);
  await expect(page.getByRole("button", { name: "Isolate the leader" })).toBeVisible();
});

test("the front page by keyboard, without motion", async ({ page, site }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await site.openFront();
  await page.locator(".primary-button").focus();
  await expect(page.locator(".f-preview")).toHaveCount(1); // the partition is previewed
  await page.keyboard.press("Enter");
  await runUntilStatus(site, "leads now.");
  await member(page, "S1").focus();
  await page.keyboard.press("Enter");
  await runUntilStatus(site, "S1 is back.");
});

test("URLs with lab parameters redirect from the front page to the lab", async ({ page }) => {
  for (const rest of ["?embed=cluster", "#at=1s", "#embed=timeline"]) {
    await page.goto("about:blank");
    await page.goto(`./${rest}`, { waitUntil: "commit" });
    await expect(page.locator(".app")).toBeVisible();
    await expect(page).toHaveURL(/lab\.html/);
  }
});

test("make play serves the site, and nothing beside it", main, async ({ site, servers, request }) => {
  const { url } = servers.add(await serveLikeMakePlay());
  await site.openFront(url);
  expect((await request.get(`${url}package.json`)).status()).toBe(404);
  expect((await request.get(url, { headers: { Host: "evil.example" } })).status()).toBe(403);
});
