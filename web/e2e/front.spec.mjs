// The front page, as a first-time visitor uses it.
import { serveLikeMakePlay } from "./browser.mjs";
import { expect, main, test } from "./fixtures.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });

test("front page: another member takes over, and the lab continues that run", main, async ({ page, p }) => {
  await p.openFront();
  await button(page, "Crash the leader").click();
  await p.runUntilShown(".state[aria-busy=false]", "now leads term 2.");
  const [leader] = /S\d/.exec(await page.locator(".state").textContent());
  await page.getByRole("link", { name: "Continue in the lab" }).click();
  await expect(p.story()).toContainText(RegExp(`Ann writes pizza.*Crash S1.*${leader} times out`, "s"));
  await expect(page.locator(".notice")).toHaveCount(0);
  await p.client("Bob", "Read");
  await expect(p.lastStep()).toContainText("returns pizza to Bob");
});

test("front page: after two crashes, one click shows a lost write", async ({ page, p }) => {
  const dare = page.getByRole("link", { name: "Turn off one rule" });
  await p.openFront();
  await button(page, "Crash the leader").click();
  await p.runUntilShown(".state[aria-busy=false]", "now leads");
  await expect(dare).toHaveCount(0);
  await button(page, "Crash the leader").click();
  await dare.click();
  await expect(page.locator(".step.future").first()).toBeVisible();
  await p.rest();
  await expect(p.headline()).toHaveText("Ann got an OK for “sushi”, but then Bob read “pizza”.");
});

test("front page: three quick clicks stop the cluster, but lose nothing", async ({ page, p }) => {
  await p.openFront();
  await p.withEngineHeld(() => button(page, "Crash the leader").click({ clickCount: 3 }));
  await p.runUntilShown(".state", "No quorum: only 2 of 5");
  await p.withEngineHeld(() => button(page, "Restart them").dblclick());
  await p.runUntilShown(".state[aria-busy=false]", "now leads");
  await expect(page.locator(".demo .f-scene > svg")).toHaveAccessibleName(/(pizza.*){5}/);
  await expect(page.locator(".state")).not.toContainText("Skipped");
});

test("front page: its figure works on a slide, by keyboard and without motion", async ({ page, p }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await p.openFront();
  await expect(button(page, "Embed this diagram")).toBeInViewport();
  await button(page, "Embed this diagram").click();
  const [, src] = /^<iframe src="(.+\?figure)" /.exec(await page.locator(".embed code").textContent()) ?? [];
  await p.openFront(src);
  await expect(page.locator("a:visible, .embed:visible")).toHaveCount(0);
  await p.member("S1").press("Enter");
  await p.runUntilShown(".state", "now leads");
  await p.key("Enter");
  await p.runUntilShown(".state", "Every member has pizza.");
});

test("URLs with lab parameters redirect from the front page to the lab", async ({ page }) => {
  for (const rest of ["?embed=cluster", "#at=1s", "#embed=timeline"]) {
    await page.goto("about:blank");
    await page.goto(`./${rest}`, { waitUntil: "commit" });
    await expect(page.locator(".lab")).toBeVisible();
    await expect(page).toHaveURL(/lab\.html/);
  }
});

test("make play serves the site, and nothing beside it", main, async ({ site, servers, request }) => {
  const { url } = servers.add(await serveLikeMakePlay());
  await site.openFront(url);
  expect((await request.get(`${url}package.json`)).status()).toBe(404);
  expect((await request.get(url, { headers: { Host: "evil.example" } })).status()).toBe(403);
});
