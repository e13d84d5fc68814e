// Generates link preview images from the real figures. Run with the folder of the built site, it writes one
// for each bug and question. screenshots.mjs generates the one for the front page.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { startBrowser } from "./browser.mjs";
import { Site } from "./site.mjs";
import { serveStatic } from "./static.mjs";

/** All previews have 1200 by 630 pixels. */
const [width, height] = [1200, 630];

/** Opens a page's figure at the size of a preview. */
async function openFigure(browser, address, scale) {
  const context = await browser.newContext({
    viewport: { width: Math.round(width / scale), height: Math.round(height / scale) },
    deviceScaleFactor: scale,
    colorScheme: "light",
    serviceWorkers: "block",
    bypassCSP: true, // for the style below
  });
  const page = await context.newPage();
  await page.goto(`${address}?figure`);
  return page;
}

/** Captures the front page after the leader has crashed and another was elected. */
export async function frontPreview(browser, url, path) {
  const page = await openFigure(browser, url, 1.2);
  await page.getByRole("button", { name: "Crash the leader" }).click();
  await new Site(page).runUntilShown(".state", "now leads");
  await page.addStyleTag({ content: ".primary-button { display: none !important }" });
  await page.screenshot({ path });
  await page.context().close();
}

/** Captures the title and the figure of a bug or a question. */
async function articlePreview(browser, url, path) {
  const page = await openFigure(browser, url, 1.25);
  await page.addStyleTag({
    content: ".demo { display: block !important } .demo > :not(.stack) { display: none }",
  });
  await page.waitForLoadState("networkidle"); // the script lays the figure out for this size
  await page.screenshot({ path });
  await page.context().close();
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const folder = process.argv[2];
  const site = await serveStatic(folder);
  const browser = await startBrowser({ manualClock: true });
  for (const kind of ["bugs", "questions"]) {
    const pages = readdirSync(join(folder, kind)).filter((name) => name.endsWith(".html"));
    for (const name of pages)
      await articlePreview(
        browser,
        `${site.url}${kind}/${name}`,
        join(folder, kind, name.replace(/html$/, "png")),
      );
    console.log(`${join(folder, kind)}: ${pages.length} pictures`);
  }
  await browser.close();
  site.stop();
}
