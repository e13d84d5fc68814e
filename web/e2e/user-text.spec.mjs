// The visitor's keys, values, and names appear as typed, and stay inside their boxes.
import { expect, screenshot, test } from "./fixtures.mjs";
import { expectCleanLayout, findFigureProblems } from "./layout.mjs";

const [wide, long] = ["W".repeat(32), "payment-service-eu-west-1"];
const values = ["W".repeat(40), "界".repeat(20), "👩‍💻".repeat(8)];

/** Runs in the browser: returns the labels of the timeline that reach into their lanes. */
function findLongLaneNames() {
  return [...document.querySelectorAll(".strip .lane")]
    .filter(
      (lane) => lane.previousSibling.getBoundingClientRect().right > lane.getBoundingClientRect().left + 1,
    )
    .map((lane) => lane.previousSibling.textContent);
}

for (const [width, height] of [
  [1280, 800],
  [390, 844],
]) {
  test(`long names and wide values stay inside their boxes at ${width} px`, async ({ page, p }) => {
    await page.setViewportSize({ width, height });
    await p.open();
    for (const [i, value] of values.entries()) {
      await p.drop(
        `castaway 1\nclient ${wide} ${long} manual\nat 0s timeout S1\n` +
          `at 1s client ${wide}@S1 put '${value}' '${value}'\nat 2s client ${long}@S3 get '${value}'\nrun 3s\n`,
      );
      await p.rest();
      await screenshot(page, `user-text-${width}-${i}`);
      await expectCleanLayout(page, value);
      const problems = await page.evaluate(findFigureProblems, ".card, .command-line button");
      expect(problems.filter((problem) => !/^clipped: .*…/.test(problem))).toEqual([]);
      expect(await page.evaluate(findLongLaneNames)).toEqual([]);
    }
  });
}

test("emoji, Persian, and backslashes aren't escaped", async ({ page, p }) => {
  await p.open();
  for (const value of ["👩‍💻", "می‌خواهم", "C:\\temp"]) {
    await p.type(`etcdctl put dev '${value}'`);
    await expect(p.headline()).toContainText(value);
    await expect(page.locator(".lab")).not.toContainText(/\\u200|\\\\/);
  }
});
