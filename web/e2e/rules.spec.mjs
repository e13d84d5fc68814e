// Write Figure 2, with the real fuzzer.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root, runCastaway } from "./browser.mjs";
import { audit, expect, main, screenshot, test } from "./fixtures.mjs";
import { expectFitsWidth, findFigureProblems } from "./layout.mjs";

const castaway = (...args) => runCastaway(args);
const button = (page, name) => page.getByRole("button", { name, exact: true });
const mark = (page, name) => page.locator(".w-sheet").getByRole("img", { name, exact: true });

test("a wrong rule is refuted as it is natively, by keyboard", main, async ({ page }) => {
  await page.goto("learn.html");
  await page.getByText("more lessons and Figure 2").click();
  await page.getByRole("link", { name: "Write Figure 2" }).click();
  const grant = page.getByLabel("Then grant the vote if");
  await grant.pressSequentially("candidate.lastI");
  await page.keyboard.press("Tab");
  await page.keyboard.type(" >= my.lastIndx");
  await expect(grant).toHaveAccessibleDescription(/did you mean "my.lastIndex"/);
  await page.keyboard.press("Backspace");
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");

  await expect(page.locator(".w-verdicts h2")).toHaveText("Rule 4 is not safe");
  await expect(mark(page, "refuted")).toHaveCount(1);
  await expect(page.locator(".w-evaluation")).toContainText("You didn’t use candidate.lastTerm");
  await audit(page, "a counterexample");
  await screenshot(page, "rules");

  await expect(page.locator(".story-key")).toContainText("got an OK");
  await page.locator(".w-step-buttons button").last().press("Enter");
  await expect(page.locator(".f-client.harm").first()).toBeVisible();
  await button(page, "Replay with the paper’s rule").press("Enter");
  await expect(page.locator(".f-client.harm")).toHaveCount(0);
  await audit(page, "the run under the paper's rule");

  const lab = page.getByRole("link", { name: "Open in the lab" });
  const native = castaway("link", join(root, "wasm/internal/lab/search/testdata/up-to-date.scenario"));
  const encodedScenario = (link) => /#s=[^&\s]*/.exec(link)[0];
  const open = (link) => castaway("open", "--text", encodedScenario(link));
  expect(open(await lab.getAttribute("href"))).toBe(open(native));
  await lab.press("Enter");
  await expect(page.locator(".weakness")).toContainText("Bug: rule up-to-date");
});

test("ten right answers show the finished figure", async ({ page }) => {
  const answers = new URLSearchParams({
    "forget-vote": "request.term > my.term",
    "free-to-vote": "my.vote == none or my.vote == candidate",
    "up-to-date":
      "candidate.lastTerm > my.lastTerm or (candidate.lastTerm == my.lastTerm and candidate.lastIndex >= my.lastIndex)",
    consistent: "existing.term == prevLogTerm",
    truncate: "existing.term != incoming.term",
    acknowledge: "lastNewIndex",
    "follower-commit": "min(leaderCommit, lastNewIndex)",
    "count-vote": "reply.term == my.term and not alreadyCounted",
    quorum: "2 * votes > members",
    "leader-commit": "entry.term == my.term",
  });
  await page.goto(`lessons.html#rules&run&${answers}`);
  await expect(page.locator(".w-finished")).toContainText("I have a quorum if 2 * votes > members");
  await audit(page, "the finished figure");
});

test("some blanks as homework, on a phone", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto("lessons.html#rules&only=forget-vote,free-to-vote");
  await page.getByLabel("forget my vote").pressSequentially("my.term < request.term");
  await page.getByLabel("I am free to vote if").fill("votedFor == null");
  await button(page, "Try to break it").click();

  await expect(page.locator(".w-progress")).toContainText("runs");
  await button(page, "Stop").click();
  await expect(mark(page, "the paper’s rule")).toHaveCount(1);
  await expect(page.locator(".w-mark")).toHaveCount(1);
  await button(page, "Try to break it").click();
  await expect(page.locator(".w-other")).toContainText("Rule 3 is different, but not refuted");

  await page.getByLabel("I am free to vote if").fill("false");
  await expect(page.locator(".w-other"), "an edit clears the verdict").toHaveCount(0);
  await page.reload();
  await expect(page.locator(".w-verdicts h2")).toHaveText("Rule 3 stops the cluster");
  await expect(page.locator(".story-key")).toContainText("is not served");
  await button(page, "Share").click();
  await expectFitsWidth(page);
  await audit(page, "a stopped cluster");
  await screenshot(page, "rules-phone");

  mkdirSync(test.info().outputDir, { recursive: true });
  const file = test.info().outputPath("anna.txt");
  writeFileSync(file, await page.getByLabel("hand it in").inputValue());
  const grades = castaway("grade", "rules:forget-vote,free-to-vote", file);
  expect(grades).toContain("anna,1,no,,,free-to-vote: violates Liveness");
});

test("a bug's page opens its rule, and the fuzzer is not downloaded before", async ({ page }) => {
  const requested = [];
  page.on("request", (request) => requested.push(request.url()));
  await page.goto("lessons.html#rules");
  await expect(page.getByRole("textbox")).toHaveCount(10);
  await page.goto("bugs/ack-own-tail.html");
  const edit = page.getByRole("link", { name: "Edit the rule" });
  await expect(edit).toBeVisible();
  expect(requested.filter((url) => /search.*wasm/.test(url))).toEqual([]);
  await edit.click();
  await expect(page.getByRole("textbox")).toHaveValue("my.lastIndex");
});

/** Wrong answers whose counterexamples have three members, five members, and a long expression. */
const wrongAnswers = [
  ["leader-commit", "true"],
  ["count-vote", "true"],
  ["follower-commit", "args.PrevLogIndex + len(args.Entries)"],
  ["up-to-date", "candidate.lastTerm > my.lastTerm or candidate.lastIndex >= my.lastIndex"],
];

for (const viewport of [
  { width: 1280, height: 720 },
  { width: 390, height: 664 },
]) {
  test(`the button and the deciding step are on a screen ${viewport.width} wide`, async ({ page }) => {
    const expectOnScreen = (locator) => expect(locator).toBeInViewport({ ratio: 0.97 });
    const submit = button(page, "Try to break it");
    await page.setViewportSize(viewport);
    await page.goto("lessons.html#rules");
    await expectOnScreen(submit);
    await screenshot(page, `rules-${viewport.width}`);
    await expect(page.getByRole("textbox")).toHaveCount(10);
    for (const field of await page.getByRole("textbox").all()) {
      await field.focus();
      await expect(field).toHaveAccessibleDescription(/\w/);
      await expectOnScreen(submit);
      await expectOnScreen(page.locator(".w-line.open"));
      const [line, bar] = [page.locator(".w-line.open"), page.locator(".w-bar")];
      const { y, height } = await line.boundingBox();
      expect(y + height, "the buttons do not cover the blank").toBeLessThanOrEqual(
        (await bar.boundingBox()).y,
      );
    }

    const acknowledge = page.locator("#rule-acknowledge");
    await acknowledge.fill("prevLogIndex + len(entries)");
    await submit.click();
    await expectOnScreen(mark(page, "the paper’s rule"));

    for (const [name, answer] of wrongAnswers) {
      const field = page.locator(`#rule-${name}`);
      await field.fill(answer);
      await submit.click();
      await expect(page.locator(".w-evaluation")).toContainText(answer.split(" ")[0]);
      await expectOnScreen(page.locator(".w-verdicts h2"));
      await screenshot(page, `rules-${viewport.width}-${name}`);
      await expectOnScreen(page.locator(".w-story"));
      await expectOnScreen(page.locator(".f-scene"));
      const figure = await page.locator(".f-scene").boundingBox();
      const story = await page.locator(".w-story").boundingBox();
      expect(figure.y + figure.height, "the step does not cover the figure").toBeLessThanOrEqual(story.y + 1);
      expect(await page.evaluate(findFigureProblems), name).toEqual([]);
      await expectFitsWidth(page);
      await field.fill("");
    }

    await acknowledge.focus();
    await button(page, "Syntax").click();
    await expectOnScreen(page.locator(".w-help"));
    await screenshot(page, `rules-${viewport.width}-syntax`);
  });
}
