// The lab's experiments, and the slider of lesson 4.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root, runCastaway } from "./browser.mjs";
import { audit, expect, repeatUntil, screenshot, test } from "./fixtures.mjs";
import { expectCleanLayout, findFigureProblems } from "./layout.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const verdict = (page) => page.locator(".runs-progress p");
const plot = (page) => page.getByRole("application");
const editor = (page) => page.getByRole("textbox", { name: "Scenario" });

const timeouts = join(root, "examples", "timeouts.scenario");
const inTerminal = (...flags) => runCastaway(["run", timeouts, "--seeds", "20", ...flags]);

async function download(page, name) {
  const [file] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
  return readFileSync(await file.path());
}

async function runEdited(page, text) {
  if ((await editor(page).count()) === 0) await button(page, "Edit variants").click();
  await editor(page).fill(text);
  await button(page, "Run").click();
}

/** Opens the view, and stops it before the first run with 20 seeds. */
async function openStopped(p) {
  await p.choose("View:");
  await p.button("Many runs", p.page.locator(".menu")).click(); // p.show would wait for all the runs
  await p.page.getByLabel("Seeds").waitFor();
  await p.withEngineHeld(async () => {
    await p.page.getByLabel("Seeds").selectOption("50");
    await p.page.getByLabel("Seeds").selectOption("20");
    await button(p.page, "Stop").click();
  });
}

async function checkLooks(page, name) {
  for (const [width, height, colorScheme] of [
    [390, 664, "dark"],
    [1280, 720, "light"],
  ]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await expectCleanLayout(page, name);
    await screenshot(page, `${name}-${width}`);
    await expect.poll(() => page.evaluate(findFigureProblems, ".plot, .run-card, input"), name).toEqual([]);
    await audit(page, name);
  }
}

test("a ready question has the terminal's numbers, and a dot replays its run", async ({ page, p }) => {
  await p.open("lab.html");
  await openStopped(p);
  await button(page, "Continue").click();
  await expect(verdict(page)).toHaveText("All 100 passed, with no responses to check");
  expect(String(await download(page, "Save CSV"))).toBe(inTerminal("--csv"));

  const cells = /^150–155 ms.*/m.exec(inTerminal("--measure", "no-leader"))[0].split(/ {2,}/);
  await button(page, "Table").click();
  await expect(page.getByRole("row", { name: cells[0] }).locator("> *")).toHaveText([...cells, "20", "0"]);
  await audit(page, "the table");
  await button(page, "Table").click();

  const [name, , , max, worstSeed] = cells;
  for (const key of ["Home", "ArrowDown", "ArrowDown", "End"]) await plot(page).press(key);
  await checkLooks(page, "many-runs");
  await plot(page).press("Enter");
  await expect(page.locator(".notice")).toContainText(
    `Seed ${worstSeed} of “${name}”: ${max} without a leader`,
  );
  await expect(p.clock()).toContainText(/0\.3|300/);
  await expect(p.button("Play")).toBeVisible();
  await p.show("Scenario");
  await expect(editor(page)).toHaveValue(new RegExp(`^seed ${worstSeed}$`, "m"));
  await expect(editor(page)).toHaveValue(/^timing election 150ms..155ms/m);

  await p.withEngineHeld(async () => {
    await page.goBack();
    await expect(verdict(page)).toHaveText("All 100 passed, with no responses to check");
  });
  await p.settled();
  await page.locator(".p-selected .p-accent").click();
  await expect(page.locator(".notice")).toContainText(`Seed ${worstSeed} of`);
});

test("a fault that never happens is listed, and leaves the runs without a verdict", async ({ page, p }) => {
  await p.open("lab.html");
  await openStopped(p);
  await runEdited(page, "castaway 1\nat 1ms crash leader\nrun 400ms\n");
  await expect(verdict(page)).toHaveText("No verdict after 20 runs");
  await page.getByText("Some runs left something untested").click();
  await expect(page.locator(".runs-gaps li")).toContainText("at 1ms crash leader: this was skipped because");
  await screenshot(page, "many-runs-skipped");

  await p.show("Scenario");
  await editor(page).fill("castaway 1\nat 0s crash leader\nrun 1s\n");
  await button(page, "Run this text").click();
  await page.getByRole("button", { name: /1\saction skipped/ }).click();
  await expect(page.getByText("At 0s crash leader: this was skipped because")).toBeVisible();
  await screenshot(page, "verdict-skipped");
});

test("the user's own run can be varied and shared, and survives a replay", async ({ page, p, other }) => {
  await p.open("lab.html");
  await p.move("S2", "Crash");
  await openStopped(p);
  await button(page, "Edit variants").click();
  await expect(editor(page)).toHaveValue(/crash S2/);
  await expect(editor(page)).not.toHaveValue(/expect elections/);

  const text = "castaway 1\nmembers 3\nat 0s timeout S1\nrun 200ms\nvariant calm\nvariant crash\n";
  await runEdited(page, `${text}with at 100ms crash S9\n`);
  await expect(page.getByRole("alert")).toContainText("line 7");
  await runEdited(
    page,
    `${text}with at 190ms crash S1\nwith at 195ms mark late\nvariant wrong\nwith expect elections 9\n`,
  );
  await expect(verdict(page)).toHaveText("20 of 60 failed");
  for (const key of ["Home", "ArrowDown", "ArrowDown"]) await plot(page).press(key);
  await expect(page.locator(".run-card")).toContainText("elections 9 does not hold");
  await checkLooks(page, "many-runs-failing");

  await page.getByLabel("Metric").selectOption("terms");
  await p.useTool("Share");
  const { hash } = new URL(await page.getByLabel("Link").inputValue());
  await audit(page, "sharing an experiment", ".menu");
  expect((await download(page, "Save the plot as PNG")).readUInt32BE(16), "the image's width").toBe(2560);
  await other.page.goto(`file://${join(root, "bin", "site", "castaway.html")}${hash}`);
  await expect(verdict(other.page)).toHaveText("20 of 60 failed");
  await expect(other.page.getByLabel("Metric")).toHaveValue("terms");

  await plot(page).press("Enter");
  await expect(page.locator(".f-member")).toHaveCount(3);
  await page.goBack();
  await expect(plot(page)).toBeFocused();
  await p.show("Scenario");
  await expect(editor(page)).toHaveValue(/crash S2/);
});

test("lesson 4 ends with a slider, and loads the plot only then", async ({ page, site }) => {
  const requests = [];
  page.on("request", (request) => requests.push(request.url()));
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.goto("lessons.html#04-nobody-wins");
  await page.locator(".story-buttons").waitFor();
  await site.settled();
  expect(requests.join()).not.toContain("dot-plot");

  await site.key("P");
  await repeatUntil(
    () => page.locator(".story-rule.kept").count(),
    () => site.key("PageDown"),
  );
  await site.key("P");
  await expect(page.getByRole("slider")).toBeVisible();
  expect(requests.join()).toContain("dot-plot");
  await checkLooks(page, "randomness");
  await page.getByRole("slider").press("Home");
  await expect(page.locator(".randomness")).toContainText("In 200 of 200 runs, nobody wins");
  await page.getByRole("slider").press("End");
  await expect(page.locator(".randomness")).toContainText("All 200 runs elect a leader");
});
