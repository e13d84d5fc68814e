// The lessons on transactions, played by mouse in several orders. teach/storeplay tests the engine's side.
import { audit, expect, main, screenshot, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";

async function open(site, name) {
  await site.page.goto(`lessons/${name}.html`);
  await expect(site.page.getByRole("button", { name: "Step A" })).toBeVisible();
  await site.settled();
}

/** Clicks buttons in order. A word such as "ABA" stands for "Step A", "Step B", "Step A". */
async function click(site, ...labels) {
  const names = labels.flatMap((label) =>
    /^[AB]+$/.test(label) ? [...label].map((c) => `Step ${c}`) : label,
  );
  for (const name of names) {
    await site.page.getByRole("button", { name, exact: true }).click();
    await site.settled();
  }
}

const narration = (page) => page.locator(".narration");
const lastRow = (page) => page.locator(".k-history li").last();

test.use({ reducedMotion: "reduce" });

test("the counter describes the learner's own schedule", main, async ({ page, site }) => {
  await open(site, "16-cas-counter");
  await click(site, "AABB");
  await expect(page.locator(".goal.done")).toHaveCount(0);
  await click(site, "ABBA");
  await expect(narration(page)).toContainText("B’s update is lost");
  await click(site, "Add a compare", "BAAB");
  await expect(narration(page)).toContainText("B’s compare failed");
  await page.setViewportSize({ width: 390, height: 844 });
  await page.reload(); // keeps the moves
  await expect(narration(page)).toContainText("B’s compare failed");
  await expectFitsWidth(page);
  await expect(page.getByRole("button", { name: "Undo" })).toBeVisible();
  await page.setViewportSize({ width: 1440, height: 900 });
  await click(site, "Undo", "Undo", "BA");
  await expect(narration(page)).toContainText("A expected the mod revision of n to be 7, but it was 8.");
  await expect(lastRow(page)).toContainText(/expected7≠actual8.*no new revision/);
  await expect(page.locator(".k-response")).toHaveText([/n = 41/, /n = 41/, /SUCCESS/, /FAILURE n = 42/]);
  await audit(page, "a failed compare");
  await site.key("a");
  await expect(page.locator(".goal:not(.done)")).toHaveCount(0);
  await expect(page.locator(".button-row a").first()).toHaveAttribute("href", /counter/);
  // A copied command must have no non-breaking spaces.
  expect(await page.locator(".concept li code").allTextContents()).toContainEqual(
    expect.stringContaining(`printf 'mod("n") = "2"`),
  );
});

test("an expired lease is a dead end, which undo leaves", async ({ page, site }) => {
  await open(site, "19-leases");
  await click(site, "AA", "Wait 2 s");
  await expect(page.locator(".dead-end")).toHaveCount(0);
  await click(site, "Wait 2 s");
  await expect(page.locator(".dead-end")).toContainText("cannot revive an expired lease");
  await expect(lastRow(page)).toContainText(/3host deletedport deleted/);
  await audit(page, "a dead end");
  await click(site, "Undo what led here", "AAAB", "Wait 2 s", "Wait 2 s");
  await expect(page.locator(".goal:not(.done)")).toHaveCount(0);
});

test("clicks that outrun the engine count once each, and only while they are offered", async ({
  page,
  site,
}) => {
  await open(site, "20-leader-recipe");
  await site.withEngineHeld(async () => {
    for (const name of ["Step A", "Pause A"]) await page.getByRole("button", { name }).dblclick();
  });
  await site.settled();
  await expect(page.locator(".k-call")).toHaveCount(2);
  await expect(page.locator(".dead-end")).toHaveCount(0);
  await expect(narration(page)).toContainText("A is paused");
});

test("picking a revision shows the read that returns its column", async ({ page, site }) => {
  await open(site, "22-watch");
  const read = page.locator(".picked-revision");
  await click(site, "AAAA", "Read at revision 5");
  await expect(read).toHaveText('get "" --prefix --rev=5 returns this column.');
  await click(site, "A");
  await expect(read).toContainText("--rev=5 fails");
  await click(site, "Read at revision 6");
  await expect(read).toContainText("--rev=6 returns");
  await click(site, "Undo", "Undo");
  await expect(read).toContainText("Pick a revision");
});

/** For each lesson, one way to its goals, and what the narration then says. */
const solutions = {
  "15-revisions": ["The new color has create revision 7 and version 1.", "BABAAA"],
  "17-aba": ["The mod revision was not fooled", "AABA", "BBAABBBA", "Compare the mod revision", "AABBBA"],
  "18-unknown-outcome": [
    "The second payment was refused",
    ...["A", "Drop the response", "AA", "Read before retrying"],
    ...["AA", "Delay the request", "A", "Deliver the request", "AA", "Check in the transaction"],
    ...["A", "Drop the response", "BAA"],
  ],
  "20-leader-recipe": ["A leads, but both think so", "BBAA", "Pause B", "AAAAAAA"],
  "21-lock": [
    "A expected the create revision of lock to be 3, but it was 5.",
    ...["AAA", "Pause A", "Wait 2 s", "AAAAA", "Pause A", "Wait 2 s", "Wait 2 s", "Wait 2 s", "BBBBA"],
    ...["Add a fencing token", "AAA", "Pause A", "Wait 2 s", "Wait 2 s", "Wait 2 s", "BBBBA"],
  ],
  "22-watch": ["B is up to date again", "BBA", "Disconnect B", "AB", "Disconnect B", "AAABB"],
};

for (const [i, [name, [ending, ...moves]]] of Object.entries(solutions).entries()) {
  const phone = i % 2 === 0;
  test(`${name} can be finished ${phone ? "on a phone, in the dark theme" : "on a wide screen"}`, async ({
    page,
    site,
  }) => {
    if (phone) {
      await page.setViewportSize({ width: 390, height: 844 });
      await page.emulateMedia({ colorScheme: "dark" });
    }
    await open(site, name);
    await click(site, ...moves);
    await expect(narration(page)).toContainText(ending);
    await expect(page.locator(".goal:not(.done)")).toHaveCount(0);
    await expect(page.locator(".k-keys table")).toBeVisible();
    await expectFitsWidth(page);
    await audit(page, name);
    await screenshot(page, name);
  });
}
