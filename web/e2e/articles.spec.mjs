// What the pages of questions and bugs have in common, and the pages of questions. bugs.spec.mjs has the rest.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";
import { audit, expect, main, sweep, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const caption = (page) => page.locator(".demo-caption");

/** Opens an article and waits until its script has rendered it. */
async function open(page, url) {
  await page.addInitScript(() => addEventListener("rendered", () => (globalThis.isRendered = true)));
  await page.goto(url);
  await expect.poll(() => page.evaluate(() => globalThis.isRendered)).toBe(true);
}

test.describe("without JavaScript", () => {
  test.use({ javaScriptEnabled: false });

  test("a question's page has its answer and the figure that proves it", main, async ({ page }) => {
    await page.goto("questions/split-brain.html");
    await expect(page.locator(".summary")).toContainText("Only the leader with a majority can commit.");
    await expect(page.locator(".shown .f-member.leader")).toHaveCount(2);
    await expect(page.locator(".shown")).toBeInViewport({ ratio: 1 });
  });
});

test("a question's page needs no engine, and opens its moment in the lab", main, async ({ page, p }) => {
  const requested = [];
  page.on("request", (request) => requested.push(request.url()));
  await open(page, "questions/failover.html");
  await expect(page.locator(".shown .f-member.candidate")).toHaveCount(1);
  await button(page, "Step").click();
  await expect(page.locator(".shown .f-member.leader")).toHaveCount(1);
  await page.keyboard.press("ArrowLeft");
  expect(requested.filter((url) => url.endsWith(".wasm"))).toEqual([]);

  await page.getByRole("link", { name: "Open in the lab" }).click();
  await expect(page.locator(".stage .f-member.candidate")).toHaveCount(1);
  await expect(p.button("Play")).toBeVisible();
  await p.press(p.button("Play"));
  await p.rest();
  await expect(page.locator(".answer")).toContainText("no committed write is lost");
});

test("a replay stops at the proof, and the buttons keep the focus", async ({ page }) => {
  await page.clock.install();
  await open(page, "questions/split-brain.html");
  await button(page, "Replay").click();
  for (const step of ["1 of 4", "2 of 4", "3 of 4"]) {
    await expect.poll(() => page.clock.runFor(500).then(() => caption(page).textContent())).toContain(step);
  }
  await expect(button(page, "Replay")).toBeFocused();
  await page.clock.runFor(10_000);
  await expect(caption(page)).toContainText("3 of 4");

  await button(page, "Step").press("Enter");
  await expect(button(page, "Step")).toBeDisabled();
  await expect(button(page, "Step")).toBeFocused();
});

for (const url of ["bugs/commit-old-term.html", "bugs.html#commit-old-term"]) {
  test(`the rule and the step of ${url} survive a reload and Back`, async ({ page }) => {
    await open(page, url);
    await page.getByRole("radio", { name: "Right" }).check();
    await button(page, "Back").click();
    await expect(page).toHaveURL(/&rule=right&step=2$/);

    const expectRestored = async () => {
      await expect(page.getByRole("radio", { name: "Right" })).toBeChecked();
      await expect(caption(page)).toContainText("2 of 3");
    };
    await page.reload();
    await expectRestored();
    await page.locator(".related a").first().click();
    await expect(page.getByRole("radio", { name: "Wrong" })).toBeChecked();
    await page.goBack();
    await expectRestored();
  });
}

test("an article ignores values that it doesn't have, and reports an unknown name", async ({ page }) => {
  await open(page, "bugs/commit-old-term.html?utm_source=mail#&rule=maybe&step=99");
  await expect(caption(page)).toContainText("3 of 3");
  await expect(page.getByRole("radio", { name: "Wrong" })).toBeChecked();
  await page.goto("questions.html#why");
  await expect(page.getByRole("alert")).toContainText("There is no question “why”.");
});

test("a question's address still leads to the lab if it has the lab's parameters", async ({ page }) => {
  for (const [suffix, target] of [
    ["?embed=cluster", /\/lab\.html\?embed=cluster#q=odd$/],
    ["#q=watch", /\/lab\.html#q=watch$/],
    ["#lab", /\/lab\.html(#lab)?$/],
  ]) {
    await page.goto(`questions/odd.html${suffix}`);
    await expect(page).toHaveURL(target);
    await expect(page.locator(".lab")).toBeVisible();
  }
});

test("castaway.html has the questions too", async ({ page, p }) => {
  await page.goto(`file://${join(root, "bin", "site", "castaway.html")}#learn/questions`);
  await page.getByRole("link", { name: "Can there be two leaders?" }).click();
  await expect(page.locator(".shown .f-member.leader")).toHaveCount(2);
  await button(page, "Step").click();
  await page.getByRole("link", { name: "Why an odd number of members?" }).click();
  await expect(caption(page)).toContainText("5 of 5");
  await page.getByRole("link", { name: "Open in the lab" }).click();
  await expect(page.locator(".stage .f-member.down")).toHaveCount(2);

  // Changing pages reloads this file, but only a real reload should continue a changed question.
  const lab = page.url();
  await p.move("S2", "Crash");
  await page.reload();
  await expect(page.locator(".stage .f-member.down")).toHaveCount(3);
  await page.getByRole("link", { name: "Learn" }).click();
  await page.getByRole("link", { name: "Why an odd number of members?" }).click();
  await page.getByRole("link", { name: "Open in the lab" }).click();
  await expect(page).toHaveURL(lab);
  await expect(page.locator(".stage .f-member.down")).toHaveCount(2);
});

test(
  "each question fits the screen, passes axe, and opens its proof in the lab",
  sweep,
  async ({ page, p }) => {
    const names = readdirSync(join(root, "examples", "questions")).map((file) =>
      file.replace(".scenario", ""),
    );
    for (const [i, name] of names.entries()) {
      await page.setViewportSize(i % 2 === 0 ? { width: 1280, height: 800 } : { width: 320, height: 640 });
      await page.emulateMedia({ colorScheme: i % 4 < 2 ? "light" : "dark" });
      await open(page, `questions/${name}.html`);
      await expect(page.locator(".summary")).toBeInViewport({ ratio: 1 });
      await expectFitsWidth(page);
      await audit(page, name);

      await page.getByRole("link", { name: "Open in the lab" }).click();
      await expect(p.button("Play"), `${name} is paused`).toBeVisible();
    }
  },
);
