// Makes the README's recording of the lab: a split brain, and then the same moves without the rule for quorums. The
// lab's clock advances only between frames, so the output is reproducible.
import { expect } from "@playwright/test";
import { encodeGif } from "./gif.mjs";
import { Playground } from "./playground.mjs";

/** The times in milliseconds between frames, and for reading a result. */
const [frameTime, readingTime] = [100, 2000];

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

/** Drives the lab, and collects frames of all that it does. */
class Recorder extends Playground {
  /** The lab plays twice as fast as for a visitor. */
  frameTime = 2 * frameTime;
  shots = [];
  #pointer = { x: 700, y: 300 };

  /** Adds a frame, or prolongs the last one if nothing has changed. */
  async capture(delay) {
    const png = await this.page.screenshot({ animations: "disabled" });
    if (this.shots.at(-1)?.png.equals(png)) this.shots.at(-1).delay += delay;
    else this.shots.push({ png, delay });
  }

  async movePointer(to) {
    const from = this.#pointer;
    for (let frame = 1; frame <= pointerFrames; frame++) {
      const share = Math.sin((frame / pointerFrames) * (Math.PI / 2));
      this.#pointer = { x: from.x + share * (to.x - from.x), y: from.y + share * (to.y - from.y) };
      await this.page.mouse.move(this.#pointer.x, this.#pointer.y);
      await this.page.evaluate(drawPointer, this.#pointer);
      await this.capture(pointerFrameTime);
    }
  }

  /** Presses the mouse button at one point, and releases it there or at another. */
  async drag(from, to) {
    await this.movePointer(from);
    await this.page.evaluate(drawPointer, { ...from, isPressed: true });
    await this.capture(2 * frameTime);
    await this.page.evaluate(drawPointer, from);

    await this.page.mouse.down();
    if (to) await this.movePointer(to);
    await this.page.mouse.up();
    await this.settled();
  }

  async press(locator) {
    const { x, y, width, height } = await locator.boundingBox();
    await this.drag({ x: x + 0.8 * width, y: y + 0.5 * height });
  }

  async rest() {
    while (!(await this.page.evaluate(Playground.isAtRest))) {
      await this.capture(frameTime);
      await this.runFrames(1);
    }
    await this.capture(readingTime);
  }
}

/** Returns the recording as a GIF. `url` is that of the playground. */
export async function record(browser, url) {
  const page = await browser.newPage({
    viewport: { width: 1280, height: 720 },
    colorScheme: "light",
    serviceWorkers: "block",
    bypassCSP: true, // for the pointer's style
  });
  const lab = await new Recorder(page).open(`${url}lab.html`);
  await page.evaluate(() => document.fonts.ready);
  await lab.capture(readingTime / 2);

  await lab.drag(await lab.between("S1", "S3"), await lab.between("S2", "S4"));
  await lab.rest();
  await lab.client("Ann", "Write pizza");
  await lab.client("Bob", "Write tacos");
  await expect(lab.headline()).toContainText("Two leaders, but only");

  await lab.chooseRule("Quorum");
  await lab.rest();
  await expect(lab.verdict()).toContainText("Not linearizable");
  await lab.capture(2 * readingTime);
  await page.close();
  return encodeGif(lab.shots);
}
