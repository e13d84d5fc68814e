// Generates the README's animation and screenshots, and the link preview image. The playhead is moved only
// by keys, so the output is reproducible. The GIF contains the hash of its run, so that a test can detect
// when it is stale.
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { binary, root, servePlayground, startBrowser } from "./browser.mjs";
import { encodeGif } from "./gif.mjs";
import { Playground } from "./playground.mjs";
import { frontPreview } from "./previews.mjs";

const scenario = "examples/cas-counter.scenario";
const images = join(root, "docs", "img");

/** The scenes of the animation. Times are in simulated milliseconds. */
const scenes = [
  { from: 156, frames: 28, interval: 2 }, // an election, the first entry
  { from: 988, frames: 18, interval: 3 }, // the leader is isolated
  { from: 1192, frames: 22, interval: 3 }, // another one is elected
  { from: 2493, frames: 16, interval: 3 }, // the partition heals
];
const delay = 100;

async function captureAnimation(p) {
  const shots = [];
  for (const { from, frames, interval } of scenes) {
    for (let i = 0; i < frames; i++) {
      await p.moveTo(from + i * interval);
      shots.push({ png: await p.page.screenshot(), delay });
    }
  }
  shots.at(-1).delay = 2000;
  return shots;
}

/** The time of the screenshots: the old leader is isolated, and a new one has been elected. */
const screenshotTime = 1215;

async function captureScreenshots(p) {
  await p.page.keyboard.press("Home"); // the saved visit restores the previous position
  await p.settled();
  await p.moveTo(screenshotTime);
  for (const colorScheme of ["light", "dark"]) {
    await p.page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    writeFileSync(join(images, `playground-${colorScheme}.png`), await p.page.screenshot());
  }
}

function runHash() {
  const out = execFileSync(binary, ["run", join(root, scenario)], { encoding: "utf8" });
  const hash = /^hash: ([0-9a-f]{16})$/m.exec(out)?.[1];
  if (!hash) throw new Error(`castaway run ${scenario} printed no hash:\n${out}`);
  return hash;
}

async function main() {
  const hash = runHash();
  const server = await servePlayground();
  const browser = await startBrowser({ exact: true, manualClock: true });
  try {
    const page = await browser.newPage({ serviceWorkers: "block" });
    await page.emulateMedia({ colorScheme: "light", reducedMotion: "reduce" });
    await page.setViewportSize({ width: 1280, height: 820 });
    const gif = encodeGif(
      await captureAnimation(await new Playground(page).open(`${server.url}lab.html?at=0s`)),
      `castaway ${scenario} hash ${hash}`,
    );
    mkdirSync(images, { recursive: true });
    writeFileSync(join(images, "playground.gif"), gif);
    console.log(`playground.gif: ${Math.round(gif.length / 1024)} KiB`);
    await page.setViewportSize({ width: 1440, height: 900 });
    await captureScreenshots(await new Playground(page).open(`${server.url}lab.html?at=0s`));
    await frontPreview(browser, server.url, join(root, "web", "public", "preview.png"));
  } finally {
    await browser.close();
    server.stop();
  }
}

await main();
