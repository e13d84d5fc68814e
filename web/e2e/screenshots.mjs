// Generates the README's recording of the first lesson, and the link preview image. The page's clock advances only
// between frames, so the output is reproducible.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { root, servePlayground, startBrowser } from "./browser.mjs";
import { encodeGif, recording } from "./gif.mjs";
import { makeMove } from "./level.mjs";
import { frontPreview } from "./previews.mjs";

/** The times in milliseconds between frames, after which a move has ended, and for reading its result. */
const [frameTime, quietTime, readingTime] = [100, 1500, 1800];

/** Adds frames to shots until the page stands still. */
async function captureMove(page, shots) {
  for (let quiet = 0; quiet < quietTime; quiet += frameTime) {
    const png = await page.screenshot({ animations: "disabled" });
    if (shots.at(-1)?.png.equals(png)) {
      shots.at(-1).delay += frameTime;
    } else {
      shots.push({ png, delay: frameTime });
      quiet = 0;
    }
    await page.clock.runFor(frameTime);
  }
  shots.at(-1).delay = readingTime;
}

/** Wins the dare by hand, and then replays that attack under the fix that holds. */
async function captureLesson(page) {
  await page.locator(".story-buttons").waitFor();
  await page.evaluate(() => document.fonts.ready);

  const shots = [];
  const press = async (thing) => {
    await thing.click();
    await captureMove(page, shots);
  };
  const button = (name) => page.getByRole("button", { name });

  await captureMove(page, shots);
  for (const move of ["write Ann pizza S2", "read Ann S3"]) await makeMove(page, move, press);
  await press(button("Find a fix"));
  await press(button("One server puts"));
  while (!(await button("Keep this rule").count())) {
    if (await button("Continue").count()) await press(button("Continue"));
    else await captureMove(page, shots); // it may wait for the engine
  }
  await press(button("Keep this rule"));
  shots.at(-1).delay = 3 * readingTime;
  return shots;
}

const server = await servePlayground();
const browser = await startBrowser({ exact: true, manualClock: true });
try {
  const page = await browser.newPage({
    serviceWorkers: "block",
    colorScheme: "light",
    viewport: { width: 1100, height: 620 },
  });
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(1000);
  await page.goto(`${server.url}lessons.html#${recording.lesson}`);
  writeFileSync(recording.path, encodeGif(await captureLesson(page), recording.comment()));
  await frontPreview(browser, server.url, join(root, "web", "public", "preview.png"));
} finally {
  await browser.close();
  server.stop();
}
