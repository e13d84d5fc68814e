// Makes the README's recording: the first lesson, and then an experiment. The lesson's clock and the experiment's runs
// advance only between frames, so the output is reproducible.
import { encodeGif, recording } from "./gif.mjs";
import { makeMove } from "./level.mjs";
import { Playground } from "./playground.mjs";
import { Site } from "./site.mjs";

/** The times in milliseconds between frames, after which a move has ended, and for reading a result. */
const [frameTime, quietTime, readingTime] = [100, 1500, 1000];

/** The pointer reaches its target in this many frames, and each lasts this many milliseconds. */
const [pointerFrames, pointerFrameTime] = [6, 50];

/** Runs in the page: draws the mouse pointer, which screenshots omit. */
function drawPointer({ x, y, isPressed }) {
  document.querySelector("#pointer")?.remove();
  document.body.insertAdjacentHTML(
    "beforeend",
    `<svg id="pointer" viewBox="-40 -40 80 80" style="position: fixed; left: ${x - 40}px; top: ${y - 40}px;
        width: 80px; height: 80px; z-index: 1000; pointer-events: none">
      <circle r="${isPressed ? 22 : 0}" fill="none" stroke="#c77d00" stroke-width="6"/>
      <path d="M0 0v30l7-6 5 12 6-3-5-11h10z" fill="#1d2530" stroke="white" stroke-width="2"/>
    </svg>`,
  );
}

/** Runs in the page: holds back each run of an experiment until allowSeeds has been called with at least its seed. */
function holdSeeds() {
  const { postMessage } = Worker.prototype;
  const held = [];
  let maxSeed = 0;
  Worker.prototype.postMessage = function (message, ...rest) {
    if (Number(/"seed":(\d+)/.exec(message)?.[1]) > maxSeed) held.push(() => this.postMessage(message));
    else postMessage.call(this, message, ...rest);
  };
  globalThis.allowSeeds = (seed) => {
    maxSeed = seed;
    for (const send of held.splice(0)) send();
  };
}

/** Collects the frames of one page. */
class Recorder {
  shots = [];
  #pointer = { x: 330, y: 420 };

  constructor(page) {
    this.page = page;
  }

  /** Adds a frame, or prolongs the last one if nothing has changed. Returns whether the frame is new. */
  async capture(delay) {
    const png = await this.page.screenshot({ animations: "disabled" });
    const isNew = !this.shots.at(-1)?.png.equals(png);
    if (isNew) this.shots.push({ png, delay });
    else this.shots.at(-1).delay += delay;
    return isNew;
  }

  /** Runs the clock and adds frames until the page stands still. */
  async captureMove() {
    await this.page.evaluate(drawPointer, this.#pointer);
    for (let quiet = 0; quiet < quietTime; quiet += frameTime) {
      await new Site(this.page).settled();
      if (await this.capture(frameTime)) quiet = 0;
      await this.page.clock.runFor(frameTime);
    }
    this.shots.at(-1).delay = 3 * frameTime;
  }

  /** Moves the pointer to an element, and clicks it. */
  async tap(thing) {
    const { x, y, width, height } = await thing.boundingBox();
    const [from, to] = [this.#pointer, { x: x + 0.8 * width, y: y + 0.5 * height }];
    for (let frame = 1; frame <= pointerFrames; frame++) {
      const share = Math.sin((frame / pointerFrames) * (Math.PI / 2));
      this.#pointer = { x: from.x + share * (to.x - from.x), y: from.y + share * (to.y - from.y) };
      await this.page.evaluate(drawPointer, this.#pointer);
      await this.capture(pointerFrameTime);
    }

    await this.page.evaluate(drawPointer, { ...to, isPressed: true });
    await this.capture(2 * frameTime);
    await this.page.evaluate(drawPointer, to);
    await this.page.mouse.click(to.x, to.y);
  }
}

/** Wins the level by hand, and then replays that attack under the fix that holds. */
async function captureLesson(page, url) {
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(1000);
  await page.goto(`${url}lessons.html#${recording.lesson}`);
  await page.locator(".story-buttons").waitFor();
  await page.evaluate(() => document.fonts.ready);
  // Animation frames come at multiples of 16 ms, and some real time has passed before the clock was paused.
  await page.clock.runFor(16 - ((await page.evaluate(() => performance.now())) % 16));

  const recorder = new Recorder(page);
  const button = (name) => page.getByRole("button", { name });
  const press = async (thing) => {
    await recorder.tap(thing);
    await recorder.captureMove();
  };
  const readAndPress = async (name) => {
    await recorder.capture(readingTime);
    await press(button(name));
  };

  await recorder.captureMove();
  await recorder.capture(readingTime);
  for (const move of ["write Ann pizza S2", "read Ann S3"]) await makeMove(page, move, press);
  for (const name of ["Find a fix", "One server puts", "Continue", "Keep this rule"])
    await readAndPress(name);
  await recorder.capture(2 * readingTime);
  return recorder.shots;
}

/** Opens the lab's first experiment, and lets its plot fill. */
async function captureExperiment(page, url) {
  const lab = await new Playground(page).open(`${url}lab.html`);
  await page.evaluate(holdSeeds);

  const recorder = new Recorder(page);
  await recorder.capture(3 * frameTime);
  await recorder.tap(page.getByRole("button", { name: "Many runs" }));
  const variants = 5;
  for (const seeds of [1, 3, 6, 10, 15, 20, 26, 32, 38, 44, 50]) {
    await page.evaluate((n) => globalThis.allowSeeds(n), seeds);
    await page
      .locator(".runs-passed", { hasText: new RegExp(`^(First|All) ${variants * seeds} `) })
      .waitFor();
    await lab.settled();
    await recorder.capture(2 * frameTime);
  }
  await recorder.capture(3 * readingTime);
  return recorder.shots;
}

/** Returns the recording as a GIF. `url` is that of the playground. */
export async function record(browser, url) {
  const shots = [];
  for (const capture of [captureLesson, captureExperiment]) {
    const page = await browser.newPage({
      viewport: { width: 1100, height: 620 },
      colorScheme: "light",
      serviceWorkers: "block",
      bypassCSP: true, // for the pointer's style
    });
    shots.push(...(await capture(page, url)));
    await page.close();
  }
  return encodeGif(shots, recording.comment());
}
