// Nothing covers a label in any question. lessons.spec.mjs checks the same for the lessons.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";
import { expect, screenshot, sweep, test } from "./fixtures.mjs";
import { findFigureProblems } from "./layout.mjs";

const questions = readdirSync(join(root, "examples", "questions")).map((file) =>
  file.replace(".scenario", ""),
);

const sizes = [
  [360, 740],
  [820, 1180],
  [1280, 800],
];

/** Returns the problems of the cluster's figure at each size, and of the elements that must be on the screen. */
async function problemsAtAllSizes(p, where, onScreen) {
  const problems = [];
  for (const [width, height] of sizes) {
    await p.page.setViewportSize({ width, height });
    await p.settled();
    await expect(p.page.locator(onScreen).first(), `${where} at ${width}`).toBeInViewport({ ratio: 1 });
    await screenshot(p.page, `${where}-${width}`);
    if ((await p.page.locator(":is(.shown, .stage) .f-scene").count()) === 0) continue;
    problems.push(
      ...(await p.page.evaluate(findFigureProblems)).map((text) => `${where} at ${width}: ${text}`),
    );
  }
  return problems;
}

/** Checks each step of a question's page, and the same moment in the lab. */
async function checkQuestion(p, other, name) {
  const problems = [];
  await p.page.goto(`questions/${name}.html`);
  const steps = await p.page.locator(".stack > *").count();
  expect(steps).toBeGreaterThan(1);
  for (let step = 1; step <= steps; step++) {
    await p.page.goto("about:blank");
    await p.page.goto(`questions.html#${name}&step=${step}`);
    await expect(p.page.locator(".demo-caption")).toContainText(`${step} of ${steps}`);
    problems.push(...(await problemsAtAllSizes(p, `${name}-${step}`, ".demo-controls")));

    await other.open(await p.page.getByRole("link", { name: "Open in the lab" }).evaluate((a) => a.href));
    problems.push(...(await problemsAtAllSizes(other, `${name}-${step}-lab`, ".controls")));
  }
  expect(problems).toEqual([]);
}

test.use({ contextOptions: { reducedMotion: "reduce" } });

for (const name of questions) {
  const options = name === "split-brain" ? {} : sweep;
  test(`nothing is covered in the question ${name}`, options, async ({ p, other }) => {
    await other.page.emulateMedia({ reducedMotion: "reduce" });
    await checkQuestion(p, other, name);
  });
}

test("a notice covers nothing, and two leaders show their terms on a phone", async ({ page, p }) => {
  await p.open("lab.html#q=split-brain");
  await p.runUntil(() => document.querySelectorAll(".stage .f-member.leader").length === 2);
  await p.choose("Pause");
  await p.drop("not a scenario");
  await expect(p.notice()).toBeVisible();
  expect(await problemsAtAllSizes(p, "notice", ".notice")).toEqual([]);

  await page.setViewportSize({ width: 360, height: 740 });
  await expect(page.locator(".stage .f-member.leader")).toHaveText([/t(erm )?1/, /t(erm )?2/]);
});

test("on a phone, a lesson's invitation to move is on the screen", async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 640 });
  for (const name of ["01-two-answers", "06-wrong-winner"]) {
    await page.goto(`lessons/${name}.html`);
    await expect(page.locator(".story-steps .next")).toBeInViewport({ ratio: 1 });
  }
});
