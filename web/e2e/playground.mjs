import { expect } from "@playwright/test";
import { Site } from "./site.mjs";

/** Drives the lab. Methods that return a value from the page wait for the engine first. */
export class Playground extends Site {
  frameTime = 1000 / 60;

  /** Also waits for the components that are loaded on demand. */
  async settled() {
    await super.settled();
    await expect(this.page.locator(".lazy")).toHaveCount(0);
  }

  /** Opens the lab, by default paused at the start of the first scenario. */
  async open(url = "lab.html?at=0s") {
    await this.page.goto(url);
    await this.page.locator(".diagram .member").first().waitFor();
    await this.settled();
    return this;
  }

  /** Opens the scenario of a server that runs `castaway play FILE`. */
  openFile(server) {
    return this.open(`${server.url}lab.html#file&at=0s`);
  }

  playButton() {
    return this.page.locator("button.play");
  }

  async pause() {
    await this.#clickIfLabeled("Pause");
    await this.settled();
  }

  /** Starts playing. With the manual clock, time still passes only in runUntil. */
  play() {
    return this.#clickIfLabeled("Play");
  }

  /** Reads the label and clicks in one step, because playing can stop by itself in between. */
  #clickIfLabeled(label) {
    return this.playButton().evaluate((button, wanted) => {
      if (button.textContent !== wanted) return;
      button.focus(); // as a real click does
      button.click();
    }, label);
  }

  /** Sets the speed with the keyboard shortcuts, which work whichever panel is open. */
  speed(label) {
    return this.page.evaluate(async (wanted) => {
      const press = (key) =>
        document.body.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
      const maxSteps = 20;
      for (let i = 0; i < maxSteps; i++) press("-");
      for (let i = 0; i < maxSteps; i++) {
        await Promise.resolve(); // Preact renders in a microtask
        if (document.querySelector(".time-bar").dataset.speed === wanted) return;
        press("+");
      }
      throw new Error(`there is no speed ${wanted}`);
    }, label);
  }

  /** Opens one of the four panels, unless it is open. */
  async panel(name) {
    const button = this.page.locator(".drawer-buttons button", { hasText: new RegExp(`^${name}`) });
    if ((await button.getAttribute("aria-expanded")) === "false") await button.click();
    await this.settled();
  }

  async closePanel() {
    const button = this.page.locator(".drawer-buttons [aria-expanded=true]");
    await button.click();
    await this.page.evaluate(() => document.activeElement.blur());
    await this.settled();
  }

  /** Opens a tab of a panel. */
  async tab(panel, name) {
    await this.panel(panel);
    await this.page.getByRole("tab", { name }).click();
    await this.settled();
  }

  /** Opens each tab of each panel, and calls visit with its name. */
  async forEachTab(visit) {
    await this.panel("Scenario");
    await visit("Scenario");
    for (const panel of ["Members", "Store", "Space-time"]) {
      await this.panel(panel);
      const names = await this.page.locator("#drawer [role=tab]").allTextContents();
      expect(names.length, panel).toBeGreaterThan(1);
      for (const name of names) {
        await this.tab(panel, name);
        await visit(name);
      }
    }
  }

  /** Finds an example by its title, and opens it. */
  async choose(title) {
    await this.panel("Scenario");
    await this.page.getByRole("searchbox").fill(title);
    await this.page.getByRole("list", { name: "Examples found" }).getByText(title, { exact: true }).click();
    await this.closePanel();
  }

  /** Clicks an item of the main menu. */
  async mainMenu(item) {
    if ((await this.page.locator("#drawer").count()) === 0) await this.panel("Scenario");
    await this.page.getByRole("button", { name: "Main menu" }).click();
    await this.page.getByRole("button", { name: item }).click();
  }

  /** Picks an item of the whole cluster's menu. */
  async changeCluster(item) {
    await this.tab("Members", "Cluster and clients");
    await this.page.getByRole("button", { name: "Change cluster" }).click();
    await this.menu(item);
  }

  /** Milliseconds of virtual time at the playhead. */
  async time() {
    await this.settled();
    return Number(await this.slider().getAttribute("aria-valuenow"));
  }

  slider() {
    return this.page.getByRole("slider", { name: "Playhead" });
  }

  events() {
    return this.page.locator("[data-moment]");
  }

  /** Presses a key that must move the playhead. */
  async press(key, times = 1) {
    for (let i = 0; i < times; i++) {
      const before = await this.position();
      await this.key(key);
      await expect(this.events()).not.toHaveAttribute("data-moment", before);
    }
  }

  /** Returns the event count and the time, which together identify the playhead's position. */
  async position() {
    await this.settled();
    return this.events().getAttribute("data-moment");
  }

  /** Returns the elements of the cluster and of the space-time diagram, as text. */
  async stageMarkup() {
    await this.settled();
    const figures = this.page.locator(".diagram, .space-time");
    await expect(figures).not.toHaveCount(0);
    // The order of attributes depends on when each was last set.
    return figures.evaluateAll((all) =>
      all
        .flatMap((figure) => [...figure.querySelectorAll("*")])
        .map((e) =>
          [
            e.tagName,
            ...[...e.attributes].map((a) => `${a.name}=${a.value}`).sort(),
            e.firstChild?.data,
          ].join(" "),
        )
        .join("\n"),
    );
  }

  /**
   * Plays up to the first frame in which an element matches a CSS selector and contains a text, and pauses.
   */
  async playUntil(selector, { speed = "1/2", text } = {}) {
    await this.speed(speed);
    await this.play();
    await this.runUntilShown(selector, text);
    await this.pause();
  }

  /** Plays up to a simulated time in milliseconds, or up to three frames beyond it, and pauses. */
  async playTo(time, speed = "5") {
    await this.speed(speed);
    await this.play();
    await this.runUntil(
      (t) => Number.parseFloat(document.querySelector(".clock").textContent) * 1000 >= t,
      time,
    );
    await this.pause();
  }

  member(id) {
    return this.page.locator(`#member-${id}`);
  }

  async leader() {
    await this.settled();
    const id = await this.page.locator(".member.leader:not(.isolated)").first().getAttribute("id");
    return Number(id.replace("member-", ""));
  }

  async follower() {
    await this.settled();
    const id = await this.page.locator(".member.follower").first().getAttribute("id");
    return Number(id.replace("member-", ""));
  }

  /** Picks an item of the open menu, through submenus if there are several, and waits for its effect. */
  async menu(...items) {
    for (const name of items) await this.page.getByRole("menuitem", { name, exact: true }).click();
    await this.settled();
  }

  /** Picks an item of a member's menu. */
  async pick(id, ...items) {
    await this.member(id).click();
    await this.menu(...items);
  }

  /**
   * Sends a command from the console, plays until it has any outcome, and returns its entry in the console.
   */
  async send(member, command) {
    const { page } = this;
    await this.settled();
    const index = await page.locator(".exchange").count();
    await page.locator("#command").fill(command);
    await page.getByLabel("Send to").selectOption(String(member));
    await page.getByRole("button", { name: "Send" }).click();
    await this.runUntil((i) => document.querySelectorAll(".exchange")[i]?.matches(":not(.pending)"), index);
    return page.locator(".exchange").nth(index);
  }

  verdict() {
    return this.page.locator(".verdict");
  }

  async eventLog() {
    await this.tab("Space-time", "Events");
    return this.page.locator(".event-log ol");
  }
}
