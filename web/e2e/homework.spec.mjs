// Homework from the lecturer's link to the grade. The page and `castaway grade` must agree.
import { mkdirSync, writeFileSync } from "node:fs";
import { runCastaway } from "./browser.mjs";
import { audit, expect, screenshot, test } from "./fixtures.mjs";
import { makeMove } from "./level.mjs";

const task = `castaway 1
members 4
bug hidden-42ec38
rules paper
network latency 5ms
timing election 100s..200s heartbeat 50ms
at 0s timeout S1
at 0.2s mark start
run 2s
goal 'Crash S4.' member-crashed at S4
hint 'Click on it.'
goal 'Violate a property.' is violated
`;

const castaway = (...args) => runCastaway(args);

/** Writes a file into the test's output directory, and returns its path. */
function write(name, text) {
  mkdirSync(test.info().outputDir, { recursive: true });
  writeFileSync(test.info().outputPath(name), text);
  return test.info().outputPath(name);
}

test("a homework link shows its task, and the link of a run that is done gets full marks", async ({
  page,
  p,
}) => {
  const file = write("task.scenario", task);
  await p.open(`./lab.html${castaway("link", file).trim()}`);
  const panel = page.getByRole("region", { name: "Task" });
  const reached = panel.getByRole("img", { name: "Done:" });
  await expect(panel).toContainText("Crash S4.");
  await expect(page.locator(".welcome"), "the story sets no other task").toHaveCount(0);
  await expect(reached).toHaveCount(0);
  await panel.getByText("Hint").click();
  await expect(panel.getByText("Click on it.")).toBeVisible();
  await screenshot(page, "task-open");

  const playWith = async (text) => {
    await p.edit(text);
    await page.getByRole("slider").press("End");
    await p.runUntil(() => !document.querySelector(".task .goal.next, .task .soft"));
  };
  const solution = `${task}at 0.3s crash S3 S4\nat 0.4s client you@S1 put x 1\n`;
  await playWith(solution + "at 0.4s heal\n".repeat(9));
  await expect(panel).toContainText("This run doesn’t count: more than 8 of the run's actions");
  await expect(reached).toHaveCount(0);
  await screenshot(page, "task-rejected");
  await playWith(`${solution}seed 9\n`);
  await expect(panel).toContainText('This run doesn’t count: this run has "seed 9"');
  await playWith(solution);
  await expect(panel).toContainText("Done.");
  await expect(reached).toHaveCount(2);
  await audit(page, "a task that is done", ".task");
  await screenshot(page, "task-done");

  const link = await panel.getByLabel("Hand in this link").inputValue();
  expect(castaway("grade", file, write("anna.txt", `Here it is: ${link}.`))).toContain("anna,2,yes,");
});

test("a lesson as homework is done on its page, with the student's seed", async ({ page, site }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  const links = castaway("grade", "2", "--seed-from-id", "--links", "--base", "lessons.html", "anna");
  await page.goto(/^anna,(.*)$/m.exec(links)[1]);
  await expect(page.getByText("Homework: lesson 2")).toBeVisible();
  await expect(page.getByRole("button", { name: /Hint|Show me/ })).toHaveCount(0);
  for (const move of ["cut S1", "write Ann sushi S1", "crash S1", "read Bob S3"]) {
    await expect(page.getByLabel("Hand in this link")).toHaveCount(0);
    await makeMove(page, move);
    await site.settled();
  }
  await expect(page.locator(".strip")).toHaveCount(0);
  await audit(page, "homework that is done");

  const link = await page.getByLabel("Hand in this link").inputValue();
  const grades = castaway("grade", "2", "--seed-from-id", write("anna.txt", link), write("ben.txt", link));
  expect(grades).toMatch(/^anna,1,yes,.*\nben,0,no,/m);
});

test("a damaged link shows an error instead of another task", async ({ page }) => {
  const error = page.getByRole("heading", { name: "This link is damaged" });
  const damagedLinks = {
    "logs.html#logs/homework=936764": ["$&.", "$&%26", "$&&winners=2.3&safe=1.", "logs.html#logs/homew"],
    "logs.html#logs/homework=b936764": ["$&.", "logs.html#logs/homework=b"],
    "lessons.html#rules&only=up-to-date,quorum": [
      "$&.",
      "lessons.html#rules&only=up-to-date,quorom",
      "lessons.html#rules&only=",
      "lessons.html#rules&amp;only=quorum",
    ],
    "lessons.html#lessons/07-leftover&homework=936764": [
      "$&)",
      "lessons.html#lessons/07-leftover&amp;homework=936764",
      "lessons.html#lessons/07-leftover&home",
      "lessons.html#lessons/07-left&homework=936764",
    ],
  };

  for (const [intact, changes] of Object.entries(damagedLinks)) {
    for (const change of changes) {
      await page.goto(intact);
      await expect(page.getByText(/^(Homework|Write Figure 2)/).first()).toBeVisible();
      await expect(error).toHaveCount(0);
      await page.goto(intact.replace(intact, change));
      await expect(error, change).toBeVisible();
    }
    await audit(page, "a damaged link");
  }
});
