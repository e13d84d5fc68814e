// The labels of the front page and the lab are whole in every frame of the runs that a newcomer sees.
import { execFileSync } from "node:child_process";
import { binary } from "./browser.mjs";
import { expect, screenshot, test } from "./fixtures.mjs";
import { findUnclearLabels } from "./layout.mjs";

/** A run like those that "Open in the lab" opens. */
const lessonScenario = (members) => `castaway 1
members ${members}
rules paper forward
timing election 1000s heartbeat 50ms
network latency 5ms
client Ann Bob manual timeout 500ms
at 0s timeout S1
at 200ms client Ann@S1 put lunch pizza
at 400ms client Bob@S2 put drink milk
at 600ms client you@S3 get lunch
at 800ms isolate S1
at 800ms client Ann@S1 put lunch sushi
at 1s timeout S2
at 1.2s client Bob@S2 get lunch
run 1.5s
`;

/** Plays until `isDone` holds in the page, and checks the labels of every frame on the way. */
async function expectClearLabelsUntil(site, isDone, arg) {
  await site.runUntil(
    `(arg, frames) => (${findUnclearLabels})().length > 0 || (${isDone})(arg, frames)`,
    arg,
  );
  expect(await site.page.evaluate(findUnclearLabels)).toEqual([]);
  for (const labels of [".f-client text", ".f-member text"])
    await expect(site.page.locator(`.figure ${labels}`)).not.toHaveCount(0);
}

/** Plays the lab's run up to a simulated time, and checks its labels. */
async function expectClearLab(p, speed, seconds) {
  p.frameTime = 100;
  await p.speed(speed);
  await p.play();
  const hasReached = (time) => Number.parseFloat(document.querySelector(".clock").textContent) >= time;
  await expectClearLabelsUntil(p, hasReached, seconds);
  await p.pause();
}

for (const [width, height] of [
  [1280, 720],
  [390, 664],
]) {
  test.describe(`${width} × ${height}`, () => {
    test.use({ viewport: { width, height } });

    test("the front page's labels are whole", async ({ page, site }) => {
      const isShown = (text) => document.querySelector(".hero").textContent.includes(text);
      await site.openFront();
      await expectClearLabelsUntil(site, isShown, "swap fails");
      await expect(page.locator(".f-client.no")).toHaveText(/B(no: )?it was \d+if \d+, (make it|then) \d+$/);
      await screenshot(page, `labels-front-${width}`);
      await page.getByRole("button", { name: "Isolate the leader" }).click();
      await expectClearLabelsUntil(site, isShown, "Four keep counting");
      await screenshot(page, `labels-front-isolated-${width}`);
    });

    test("the labels of the lab's first run are whole", async ({ page, p }) => {
      await p.open("lab.html");
      await expectClearLab(p, "1/2", 1);
      await screenshot(page, `labels-lab-${width}`);
      await expectClearLab(p, "1", 8);
      await screenshot(page, `labels-lab-end-${width}`);
    });

    test("the labels of a lesson's run are whole in the lab", async ({ page, p }) => {
      for (const members of [3, 4, 5]) {
        const link = execFileSync(binary, ["link", "-"], {
          input: lessonScenario(members),
          encoding: "utf8",
        });
        await page.goto("about:blank");
        await p.open(`lab.html${link.trim()}&at=0s`);
        await expectClearLab(p, "1/2", 1.4);
        await expect(page.locator(".log-table")).toContainText("pizza");
        await expect(p.member(2)).toContainText("pizza");
        await expect(page.locator(".client", { hasText: "you" })).toContainText(/read( lunch)?pizza/);
        await screenshot(page, `labels-lesson-${members}-${width}`);
      }
    });
  });
}
