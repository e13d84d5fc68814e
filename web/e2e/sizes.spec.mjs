// The pages on every screen. Each test opens a page once and resizes it.
import { audit, expect, screenshot, test } from "./fixtures.mjs";
import { expectCleanLayout } from "./layout.mjs";

const sizes = [
  [1440, 900],
  [390, 844],
  [844, 390],
  [820, 1180],
  [1280, 720],
  [2560, 1440],
  [720, 450], // 1440 by 900 at 200%
];

/**
 * Checks the layout at every size. At the desktop and phone sizes, also checks the dark theme and runs axe.
 */
async function checkAllSizes(page, name, check = () => {}) {
  for (const [width, height] of sizes) {
    await page.setViewportSize({ width, height });
    const usual = width === 1440 || width === 390;
    for (const colorScheme of usual ? ["dark", "light"] : ["light"]) {
      await page.emulateMedia({ colorScheme });
      const where = `${name}-${width}x${height}-${colorScheme}`;
      await expectCleanLayout(page, where);
      await screenshot(page, where);
      if (usual) await audit(page, where);
    }
    await check(width, height);
  }
}

test("the front page on every screen", async ({ page, site }) => {
  await site.openFront();
  await page.getByRole("button", { name: "Isolate the leader" }).click();
  await site.runUntilShown(".state", "leads now.");
  await checkAllSizes(page, "front");
});

test("the gallery and a bug page on every screen", async ({ page }) => {
  await page.goto("bugs.html");
  await expect(page.locator(".gallery li").first()).toBeVisible();
  await checkAllSizes(page, "gallery");
  await page.goto("bugs.html#vote-not-persisted");
  await expect(page.locator(".shown .f-scene .f-member").first()).toBeVisible();
  await checkAllSizes(page, "bug");
});

/** Measures the cluster: its part of the screen, the width of a member, or how many members are hidden. */
const measureStage = (page, measure) =>
  page.evaluate((name) => {
    const { width, height } = document.querySelector(".diagram").getBoundingClientRect();
    const members = [...document.querySelectorAll(".member .f-track")].map((e) => e.getBoundingClientRect());
    return {
      part: (width * height) / (innerWidth * innerHeight),
      member: members[0].width,
      hidden: members.filter((b) => b.top < 0 || b.left < 0 || b.bottom > innerHeight || b.right > innerWidth)
        .length,
    }[name];
  }, measure);

test("the lab on every screen", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  const members = {};
  await checkAllSizes(page, "lab", async (width, height) => {
    const size = `${width} by ${height}`;
    await expect.poll(() => measureStage(page, "hidden"), size).toBe(0);
    if (width >= 1440 || width <= 390) {
      // In the design, the ring has 0.29 of the window, with the logs below it.
      await expect.poll(() => measureStage(page, "part"), size).toBeGreaterThanOrEqual(0.29);
    }
    members[width] = await measureStage(page, "member");
    if (width !== 390) return;
    await p.member(1).click();
    await p.settled();
    await screenshot(page, "lab-phone-menu");
    await expect(page.getByRole("menuitem").first()).toBeVisible();
    for (const item of await page.getByRole("menuitem").all()) await item.click({ trial: true });
    await page.keyboard.press("Escape");
    await p.forEachTab(async (name) => {
      await screenshot(page, `lab-phone-${name.toLowerCase()}`);
      await expect(page.locator("#drawer")).toBeInViewport({ ratio: 0.99 });
      await expectCleanLayout(page, `phone, ${name}`);
      await audit(page, `phone, ${name}`);
    });
    await page.locator("#verdict-chip").click();
    await screenshot(page, "lab-phone-verdict");
    await page.keyboard.press("Escape");
    await p.panel("Scenario");
    await page.locator("#bug-pill").click();
    await screenshot(page, "lab-phone-bugs");
    await audit(page, "bugs on a phone", "dialog");
    await page.keyboard.press("Escape");
    await p.closePanel();
    await page.locator("h1").scrollIntoViewIfNeeded();
  });
  expect(members[2560], `members do not grow with the window: ${JSON.stringify(members)}`).toBeGreaterThan(
    1.4 * members[1440],
  );
});

test("a slide on every screen", async ({ page, p }) => {
  await page.goto("lab.html?embed=cluster,timeline&at=1.3s");
  await expect(page.locator(".member.leader").first()).toBeVisible();
  await p.settled();
  await checkAllSizes(page, "slide", async (width, height) => {
    await expect
      .poll(() => measureStage(page, "hidden"), `${width} by ${height}: members that can't be seen`)
      .toBe(0);
  });
});

test("one panel is open at a time, in place of the logs, and stays open after a reload", async ({
  page,
  p,
}) => {
  await p.open();
  const opened = page.locator(".drawer-buttons [aria-expanded=true]");
  await expect(page.locator(".drawer-buttons [aria-expanded=false]")).toHaveCount(5);

  await p.forEachTab(async (name) => {
    await expect(opened, name).toHaveCount(1);
    await expect(page.locator(".log-table"), name).toHaveCount(0);
    await expectCleanLayout(page, name);
    for (const part of [".diagram", ".console", ".overview"]) {
      await expect(page.locator(part), `${part} beside ${name}`).toBeInViewport({ ratio: 0.99 });
    }
  });

  await page.reload();
  await expect(page.getByRole("tab", { selected: true })).toHaveText("Messages");
  await opened.press("Enter");
  await expect(page.getByRole("region", { name: "Logs" })).toBeVisible();
});
