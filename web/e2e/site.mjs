import { expect } from "@playwright/test";

/** Drives any page of the site that has the instrumentation of instrument.mjs. */
export class Site {
  /** Milliseconds between two animation frames. Figures move slowly, so few frames are enough. */
  frameTime = 100;

  constructor(page) {
    this.page = page;
  }

  /** Opens the front page and waits until its cluster runs. */
  async openFront(url = "./") {
    await this.page.goto(url);
    // waitForFunction would poll in an animation loop, which the manual clock holds back.
    await expect
      .poll(() => this.page.evaluate(() => performance.getEntriesByName("interactive").length))
      .toBe(1);
    await this.settled();
  }

  /** Waits until the engine has responded to all commands, and the page shows the result. */
  settled() {
    return this.page.evaluate(() => globalThis.control.settled());
  }

  /** Presses a key and waits for its effect. */
  async key(key) {
    await this.page.keyboard.press(key);
    await this.settled();
  }

  /** Runs a function during which the engine receives no commands. */
  async withEngineHeld(during) {
    await this.page.evaluate(() => globalThis.control.hold());
    await during();
    await this.page.evaluate(() => globalThis.control.release());
  }

  /**
   * Runs the clock until condition(arg, frames) is true. It is evaluated in the page, once per animation
   * frame.
   */
  async runUntil(condition, arg, { maxFrames = 5000 } = {}) {
    const call = `(${condition})(${JSON.stringify(arg)}, frames)`;
    const met = await this.page.evaluate(
      `control.runUntil((frames) => ${call}, ${this.frameTime}, ${maxFrames})`,
    );
    expect(met, `within ${maxFrames} frames: ${call}`).toBe(true);
  }

  /** Runs the clock until an element matches a CSS selector and contains a text. */
  runUntilShown(selector, text = "") {
    return this.runUntil(
      ([s, t]) => [...document.querySelectorAll(s)].some((e) => e.textContent.includes(t)),
      [selector, text],
    );
  }

  runFrames(count) {
    return this.runUntil((n, frames) => frames === n, count);
  }
}
