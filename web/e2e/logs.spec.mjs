// The page for tables of logs.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root, runCastaway } from "./browser.mjs";
import { audit, expect, hold, main, screenshot, test } from "./fixtures.mjs";
import { serveStatic } from "./static.mjs";

const castaway = (...args) => runCastaway(args);
const button = (page, name) => page.getByRole("button", { name, exact: typeof name === "string" });
const claims = (page) => page.locator(".claim");
const explanation = (page) => page.locator(".explanation");
const phone = { width: 390, height: 664 };

test("an entry of Figure 8 is lost, and the lab plays on from the table", main, async ({ page, site }) => {
  await page.goto("logs.html");
  await expect(claims(page)).toHaveText([/^Yes/, "S1, S2, S4, or S5.", "#1 to #9 of S1’s log."]);
  await page.getByLabel("Start from").selectOption("Figure 8 (c) of the paper");
  await button(page, "S2, index 2: term 2, can still be lost").click();
  await audit(page, "a selected entry");

  await button(page, "Lose it").click();
  await expect(explanation(page)).toContainText("#2 of term 2 is gone from every log.");
  await expect(page.locator(".log-table .cell .lost")).toHaveCount(3);
  await audit(page, "a run");
  await page.reload();
  await expect(page.getByRole("heading", { name: "How #2 of term 2 is lost" })).toBeVisible();

  await page.goBack();
  await button(page, "Continue in the lab").click();
  const logs = page.getByRole("img", { name: /showing the term of each entry/ });
  await expect(logs).toHaveAccessibleName(/S1, the leader: 1 2 4\. S2: 1 2\. S3: 1 2\. S4: 1\. S5: 1 3\.$/);
  await expect(page.locator(".story")).toContainText("S5 wins term 3 with 3 votes");
  await expect(page.locator(".story")).not.toContainText("Restart");
  await audit(page, "the logs on the lab's stage");
  await screenshot(page, "logs-in-lab");

  await button(page, "Play").click();
  await site.runUntil(() => document.querySelector(".log-table").ariaLabel.endsWith("S5: 1 2 4."));
});

test("a table is entered by mouse, by keyboard and as text", async ({ page }) => {
  await page.goto("logs.html#t=0/0/0");
  await button(page, "S1, index 1: add an entry").click();
  for (const name of ["1", "2", "S2", "Copy S1’s log"]) await button(page, name).click();
  await button(page, "Clear").click();
  await page.keyboard.press("Control+z");
  await expect(page).toHaveURL(/#t=1\.2\/1\.2\/0$/);

  await button(page, "S3, index 1: add an entry").click();
  await page.keyboard.type("1 13 4");
  await expect(claims(page)).toHaveText(["No."]);
  await expect(page.locator(".log-table .edge.wrong")).toHaveCount(3); // one is in the legend
  await audit(page, "impossible logs");
  await page.keyboard.press("Backspace");
  await page.keyboard.press("ArrowUp");
  await expect(button(page, /^S2, index 3/)).toBeFocused();
  await expect(claims(page)).toHaveText([/^Yes/, "S1, S2, or S3.", "Only #1."]);

  await button(page, "Edit as text").click();
  await page.getByRole("textbox").fill("1 1 4 @4\n1 2 2\n*\n*\nq");
  await expect(page.getByText(`the row "q" begins with "q", which isn't a term`)).toBeVisible();
  await audit(page, "malformed text");
  await page.keyboard.press("Backspace");
  await expect(page).toHaveURL(/#t=1\.1\.4@4\/1\.2\.2\/x\/x$/);
  await page.keyboard.type("*");
  await expect(page).toHaveURL(/#t=1\.1\.4@4\/1\.2\.2\/x\/x\/x$/);
  await expect(page.getByText("That depends on the logs that are not shown.")).toBeVisible();

  // One press takes back all changes of the text.
  await button(page, "Undo").click();
  await expect(page).toHaveURL(/#t=1\.2\/1\.2\/1\.13$/);
});

test("a text that is changed back leaves nothing to undo", async ({ page }) => {
  await page.goto("logs.html#t=1/1/1");
  await button(page, "Edit as text").click();
  await page.getByRole("textbox").fill("1 2\n1\n1");
  await expect(button(page, "Undo")).toBeEnabled();
  await page.getByRole("textbox").fill("1\n1\n1");
  await expect(button(page, "Undo")).toBeDisabled();
});

test("a malformed link says what is wrong, and can be corrected", async ({ page }) => {
  await page.goto("logs.html#t=1.2/1.200/1");
  await expect(page.getByRole("alert")).toHaveText(/^S2: entry 2: expected a term/);
  await page.getByRole("textbox").fill("1 2\n1 2\n1");
  await expect(claims(page).first()).toHaveText(/^Yes/);

  await page.goto("logs.html#t=1.2/1.2/1&run=3");
  await expect(page.getByRole("heading", { name: "There is no such run" })).toBeVisible();
});

test("the figure is saved with or without its answers", async ({ page }) => {
  const save = async (format) => {
    const download = page.waitForEvent("download");
    await button(page, `Save as ${format}`).click();
    return readFileSync(await (await download).path(), "latin1");
  };
  await page.goto("logs.html");
  await expect(claims(page)).toHaveCount(3);
  await button(page, "Save figure").click();
  await audit(page, "the saved figure");
  expect(await save("SVG")).toContain("S1, S2, S4, or S5.");
  expect(await save("PNG")).toMatch(/^.PNG/);

  await page.getByLabel("Include the answers").uncheck();
  const question = await save("SVG");
  expect(question).toContain("leads term 8");
  expect(question).not.toMatch(/S5\.|votes|safe|dasharray="[^n]|var\(|oklab/);
});

test("on a phone, a wrong answer gets its counterexample", async ({ page }) => {
  await page.setViewportSize(phone);
  await page.goto("logs.html#practice=6&seed=b1");
  const { winners, safe } = await solveShownTable(page);
  for (const name of [...winners, String(safe + 1), "Check"]) await button(page, name).click();
  await expect(explanation(page)).toContainText(/can still be lost\. \d of 5 members store it/);
  await audit(page, "a wrong answer");
  await screenshot(page, "logs-practice");

  await button(page, "Watch it happen").click();
  await expect(explanation(page)).toContainText("is gone from every log");
  await page.goBack();
  await button(page, "Watch it happen").click();
  await expect(page).toHaveURL(/seed=b1&run=/);
  for (const name of ["Back to the table", String(safe), "Check"]) await button(page, name).click();
  await expect(explanation(page)).toContainText("That is right.");
  await button(page, "Next table").click();
  await expect(page).not.toHaveURL(/seed=b1$/);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(phone.width);
});

/** Asks the command about the table on the page. */
async function solveShownTable(page) {
  const label = await page.getByRole("img").getAttribute("aria-label");
  return JSON.parse(castaway("logs", "--json", label.match(/S\d: [\d ]+/g).join("|")));
}

test("homework gives no feedback, and its link is graded", async ({ page }) => {
  const links = castaway("grade", "logs", "--seed-from-id", "--links", "--base", "logs.html", "anna");
  await page.goto(/^anna,(.*)$/m.exec(links)[1]);
  const { winners, safe } = await solveShownTable(page);
  for (const name of [...winners, String(safe)]) await button(page, name).click();
  await expect(button(page, "Check")).toHaveCount(0);
  await audit(page, "homework");

  const file = test.info().outputPath("anna.txt");
  mkdirSync(test.info().outputDir, { recursive: true });
  writeFileSync(file, await page.getByLabel("Hand in this link").inputValue());
  expect(castaway("grade", "logs", "--seed-from-id", file)).toContain("anna,2,yes,");
});

test("the table appears, and can be edited, before the engine arrives", async ({ page }) => {
  const release = await hold(page, /\.wasm$/);
  await page.goto("logs.html#t=1.2/1.2/1");
  await button(page, "S3, index 2: add an entry").click();
  await page.keyboard.type("2");
  await expect(page.getByRole("img")).toHaveAccessibleName(/S3: 1 2\.$/);
  release();
  await expect(claims(page).last()).toHaveText("#1 to #2.");
});

test("castaway.html has the page, and leads on into the lab", async ({ page }) => {
  await page.goto(`file://${join(root, "bin", "site", "castaway.html")}`);
  await page.getByRole("link", { name: "Learn", exact: true }).click();
  await page.getByRole("link", { name: "Analyze a table" }).click();
  await button(page, "Watch how").click();
  await page.getByRole("button", { name: "S1 wins term 8" }).click();
  await button(page, "Open in the lab").click();
  await expect(page.locator(".lab .log-table")).toHaveAccessibleName(/S7: 1 1 1 2 2 2 3 3 3 3 3\.$/);
});

test.describe(() => {
  test.use({ serviceWorkers: "allow" });

  test("the page works offline", async ({ page, servers }) => {
    const server = servers.add(await serveStatic(join(root, "bin", "site")));
    await page.goto(`${server.url}logs.html`);
    const hasEngine = async () => {
      await navigator.serviceWorker.ready;
      const cache = await caches.open((await caches.keys())[0]);
      return (await cache.keys()).some(({ url }) => url.endsWith(".wasm"));
    };
    await expect.poll(() => page.evaluate(hasEngine)).toBe(true);
    server.stop();
    await page.reload();
    await expect(claims(page)).toHaveCount(3);
  });
});
