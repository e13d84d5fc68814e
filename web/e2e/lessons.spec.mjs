// Every lesson can be completed, whether or not the user sticks to the offered actions.
import { audit, expect, main, screenshot, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";

/** Opens a lesson; resolves once its question can be answered. */
async function open(site, address) {
  await site.page.goto(address);
  await expect(site.page.locator(".guess")).toBeVisible();
  await site.settled();
}

const twoLeadersLesson = "lessons/04-two-leaders.html";

/** Plays until count goals are reached. */
const runUntilGoals = (site, count) =>
  site.runUntil((n) => document.querySelectorAll(".goals .done").length === n, count);

test("every lesson can be completed with the right arrow key", async ({ page, site }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.goto("lessons.html");
  await expect(page.locator(".lesson-groups li a")).toHaveCount(16);
  const all = await page
    .locator(".lesson-groups li a")
    .evaluateAll((links) => links.map((a) => a.href.replace(/^.*\/|\.html$/g, "")));
  const pdf = (await page.pdf({ format: "A4" })).toString("latin1");
  expect(pdf.match(/\/Type \/Page\b/g).length).toBe(1);
  for (const name of all) {
    await page.evaluate((hash) => location.assign(hash), `#${name}`); // one engine for all
    await expect(page.locator(".guess")).toBeVisible();
    await site.settled();
    for (let steps = 0; !(await page.locator(".button-row").isVisible()); steps++) {
      expect(steps, `steps in ${name}`).toBeLessThan(100);
      // The second press arrives while the step is in progress, or else takes the next one.
      await page.evaluate(() => {
        for (let i = 0; i < 2; i++) dispatchEvent(new KeyboardEvent("keydown", { key: "ArrowRight" }));
      });
      await site.settled();
    }
    await expect(page.locator(".goals .done"), name).not.toHaveCount(0);
    await expect(page.locator(".goals li:not(.done)"), name).toHaveCount(0);
  }
  await page.evaluate(() => location.assign("#"));
  await expect(page.locator(".lesson-groups")).toBeVisible();
  await expect(page.locator(".lesson-groups .done")).toHaveCount(all.length);
});

test("a lesson by keyboard alone, and the same run in the lab", main, async ({ page, site }) => {
  await open(site, twoLeadersLesson);
  await page.locator(".guess input").first().focus();
  await page.keyboard.press("ArrowDown"); // moves between the answers, and chooses none yet
  await page.keyboard.press("Enter");
  await expect(page.locator(".guess-result")).toContainText("You said: “Neither”.");
  // The new heading has the focus, and the offered actions follow it in tab order.
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await runUntilGoals(site, 1);
  await page.keyboard.press("Space");
  await expect(page.locator(".lesson-status")).toContainText("Paused.");
  await page.keyboard.press("Space");
  for (const name of ["write x = 1", "write x = 2"]) {
    await site.runUntilShown(".offer", name);
    await page.getByRole("button", { name }).focus();
    await site.key("Enter");
  }
  await site.runUntilShown(".button-row");
  await expect(page.locator(".guess-result")).toContainText("It was: “Only the one on the larger side”.");
  await expect(page.locator(".figure")).toContainText("no response");
  await screenshot(page, "lesson-end");
  await page.getByRole("button", { name: "Open in the lab" }).press("Enter");
  await expect(page.locator(".diagram .member.leader")).toHaveCount(2);
});

test("a lesson on a phone accepts actions that it did not offer", async ({ page, site }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(site, twoLeadersLesson);
  await page.getByLabel("Both clients").click();
  const member = (name) => page.getByRole("button", { name: new RegExp(`^${name}, `) });
  await member("S2").click();
  await site.runUntilShown(".figure", "majority: 4 of 5");
  await expect(page.locator(".goals .done")).toHaveCount(0);
  await page.getByRole("button", { name: "Start again" }).click();
  await page.getByLabel("Both clients").click();
  await expect(page.locator(".figure .f-preview")).toHaveCount(1); // the partition is only previewed
  await member("S1").click(); // equivalent to the offered action
  await runUntilGoals(site, 1);
  await screenshot(page, "lesson-phone");
  await expectFitsWidth(page);
});

test("lessons in both themes, and as a lecture", async ({ page, site }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    await page.goto("lessons.html");
    await expect(page.locator(".lesson-groups li").first()).toBeVisible();
    await audit(page, `lessons, ${colorScheme}`);
    await open(site, twoLeadersLesson);
    await audit(page, `a lesson's question, ${colorScheme}`);
    await page.keyboard.press("ArrowRight");
    await expect(page.locator(".figure .offer").first()).toBeVisible();
    await audit(page, `a lesson's goal, ${colorScheme}`);
  }
  await page.keyboard.press("p");
  await page.keyboard.press("PageUp");
  await expect(page.locator(".guess")).toBeVisible();
  // The explanation stays hidden until the lecturer advances to it.
  await site.key("PageDown");
  await expect(page.locator(".goals")).toBeVisible();
  for (let steps = 0; (await page.locator(".goals li:not(.done)").count()) > 0; steps++) {
    expect(steps).toBeLessThan(100);
    await site.key("PageDown");
  }
  await expect(page.locator(".button-row")).toHaveCount(0);
  await site.key("PageDown");
  await expect(page.locator(".button-row")).toBeVisible();
});
