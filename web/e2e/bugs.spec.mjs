// The gallery of bugs, and the page of each bug.
import { join } from "node:path";
import { root } from "./browser.mjs";
import { expect, main, screenshot, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";

test(
  "a bug page shows three steps and the violation, and opens the run in the lab",
  main,
  async ({ page, site }) => {
    await page.goto("bugs.html");
    await expect(page.locator(".gallery li")).toHaveCount(43);
    await page.getByRole("link", { name: "A vote forgotten in a crash" }).click();
    await expect(page.locator(".run-diagram .s-bar").first()).toBeVisible();
    await expect(page).toHaveTitle("A vote forgotten in a crash · Castaway");
    await expect(page).toHaveURL(/\/bugs\/vote-not-persisted\.html$/);
    await expect(page.locator(".run-diagram")).toContainText("down"); // this bar is shorter than its label
    await expect(page.locator(".steps")).toContainText("S1 and S3 both lead term 1.");
    await screenshot(page, "bug-two-leaders");
    // At the violation, two members lead the same term, and both are highlighted.
    await expect(page.locator(".step-figure .f-member.leader")).toHaveCount(2);
    await expect(page.locator(".step-figure .f-highlight")).toHaveCount(2);
    await page.getByRole("button", { name: "S2 crashes" }).click();
    await expect(page.locator(".step-figure .f-member.down")).toBeVisible();
    await site.settled();
    await expect(page.locator(".step-figure .f-highlight")).toHaveCount(0);
    await page.keyboard.press("ArrowRight");
    await expect(page.locator(".step-figure .f-highlight").first()).toBeVisible();
    await expect(page.locator(".rule-diff")).toContainText("max(contents, termVote)");
    await page.getByRole("button", { name: "Open in the lab" }).click();
    await expect(page.locator(".diagram .member").first()).toBeVisible();
    await expect(page).toHaveURL(/lab\.html/);
    await expect(page.locator(".diagram .member.leader")).toHaveCount(2);
  },
);

test("bug pages fit the width of a phone", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto("bugs.html");
  await expect(page.locator(".gallery li")).not.toHaveCount(0);
  const names = await page.locator(".gallery li a").evaluateAll((all) => all.map((a) => a.href));
  for (const address of names.filter((_, i) => i % 4 === 0)) {
    await page.goto(address);
    await expect(page.locator(".run-diagram .s-lane")).not.toHaveCount(0);
    await expect(page.locator(".steps button"), address).toHaveCount(3);
    await expectFitsWidth(page);
  }
});

test(
  "castaway.html leads from the front page to a lesson and a bug, and from there into the lab",
  main,
  async ({ page }) => {
    await page.goto(`file://${join(root, "bin", "site", "castaway.html")}`);
    await page.getByRole("link", { name: "Learn" }).first().click();
    await page.getByRole("link", { name: "Two leaders at once?" }).click();
    await page.getByLabel("Neither").click();
    await expect(page.locator(".figure .offer").first()).toBeVisible();
    await page.getByRole("link", { name: "castaway" }).click();
    await page.getByRole("link", { name: "Bugs" }).first().click();
    await page.getByRole("link", { name: "A vote forgotten in a crash" }).click();
    await expect(page.locator(".run-diagram .s-bar").first()).toBeVisible();
    await page.getByRole("button", { name: "Open in the lab" }).click();
    await expect(page.locator(".diagram .member.leader")).toHaveCount(2);
  },
);
