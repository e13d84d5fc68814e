// What holds the pages together: the header, the footer, and Learn.
import { join } from "node:path";
import { root } from "./browser.mjs";
import { audit, expect, hold, main, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";

const link = (page, name) => page.getByRole("link", { name, exact: true });

test("every kind of page has the same header and footer, even at 320 px", async ({ page }) => {
  await page.setViewportSize({ width: 320, height: 640 });
  const places = new Set();
  for (const [url, content] of Object.entries({
    "./": ".first-screen",
    "learn.html": ".learn",
    "lab.html": ".lab",
    "lessons/02-lost-write.html": ".invent",
    "lessons/cas-1-missing-pizza.html": ".invent",
    "lessons.html#rules": ".write",
    "lessons.html#your-raft": ".ending",
    "lessons.html#exercise": ".message-page",
    "questions/odd.html": ".article",
    "bugs/commit-old-term.html": ".article",
    "logs.html": ".log-table",
    "terminal.html": ".terminal-page",
    "docs/quickstart.html": ".docs",
  })) {
    await test.step(url, async () => {
      await page.goto(url);
      await page.locator(content).waitFor();
      const navigation = page.getByRole("banner").getByRole("navigation", { name: "Site" });
      await expect(navigation).toContainText("LearnLabTestingDocs");
      await expect(navigation).toBeInViewport({ ratio: 1 });
      await expect(page.getByRole("contentinfo").getByRole("link")).toHaveText([
        "Install",
        "Terminal",
        "Changelog",
      ]);
      await expectFitsWidth(page);
      await page.evaluate(() => document.fonts.ready);
      places.add(JSON.stringify(await navigation.boundingBox()));
    });
  }
  expect([...places]).toHaveLength(1);
});

test("Learn works before its script has arrived", main, async ({ page }) => {
  const release = await hold(page, /\.js$/);
  await page.goto("learn.html", { waitUntil: "commit" });
  await expect(link(page, "Can there be two leaders?")).toBeVisible();
  await page.locator("summary", { hasText: "Two leaders in one term" }).press("Enter");
  release();
  await page.waitForLoadState();
  await expect(link(page, "A vote forgotten in a crash")).toBeVisible();
  await expect(page.locator(".symptoms summary .picture")).toHaveCount(
    await page.locator(".symptoms summary").count(),
  );
  await audit(page, "Learn");
});

test("Learn continues each course at its first open lesson", async ({ page }) => {
  const complete = async (names) => {
    await page.evaluate((value) => localStorage.setItem("castaway.lessons", value), names.join(" "));
    await page.reload();
  };
  await page.goto("learn.html");
  await expect(link(page, "Start: Invent Raft")).toHaveAttribute("href", /01-two-answers/);

  await complete(["01-two-answers", "03-two-crowns"]);
  await expect(link(page, "Continue: Invent Raft")).toHaveAttribute("href", /02-lost-write/);
  await expect(link(page, "Start: Invent compare-and-swap")).toHaveAttribute("href", /cas-1/);
  await expect(page.locator(".lessons .done")).toHaveText([/Two answers/, /Two crowns/]);

  const hrefs = await page.locator(".course > .lessons a").evaluateAll((all) => all.map((a) => a.href));
  await complete(hrefs.map((href) => /([^/]*)\.html$/.exec(href)[1]));
  await expect(link(page, "Continue: Invent Raft")).toHaveAttribute("href", /09-old-news/);
  await expect(page.locator(".course .primary-button")).toHaveCount(1);
});

for (const [site, urlOf] of Object.entries({
  "the site": (name, rest = "") => `${name}.html${rest && `#${rest}`}`,
  "the single file": (name, rest = "") =>
    `file://${join(root, "bin", "site", "castaway.html")}#${name}/${rest}`,
})) {
  test(`in ${site}, a link without a lesson or a bug leads to Learn`, async ({ page }) => {
    const heading = (name) => page.getByRole("heading", { name, exact: true });
    const open = async (...parts) => {
      await page.goto("about:blank");
      await page.goto(urlOf(...parts), { waitUntil: "commit" });
    };
    await open("lessons");
    await expect(heading("Invent Raft")).toBeInViewport();
    await link(page, "practice").click();
    await expect(heading("Practice")).toBeInViewport();

    await open("bugs");
    await expect(heading("Known bugs")).toBeInViewport();

    await open("bugs", "no-such-bug");
    await expect(page.getByRole("alert")).toContainText("There is no known bug “no-such-bug”.");
    await link(page, "all known bugs").click();
    await expect(heading("Known bugs")).toBeInViewport();
  });
}
