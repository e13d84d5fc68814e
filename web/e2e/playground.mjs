import { expect } from "@playwright/test";
import { Site } from "./site.mjs";

const startingWith = (text) => RegExp(`^\\s*${text.replace(/[.*+?()[\]|$]/g, "\\$&")}(\\s|$)`);

/** Drives the lab. Methods that return a value from the page wait for the engine first. */
export class Playground extends Site {
  /** Each beat takes one frame. */
  frameTime = 500;
  /** How things are pressed: "mouse", "keyboard" or "touch". */
  input = "mouse";

  /** Also waits for the components that are loaded on demand. */
  async settled() {
    await super.settled();
    await expect(this.page.locator(".lazy")).toHaveCount(0);
  }

  async open(url = "lab.html") {
    await this.page.goto(url);
    await this.page.locator(".lab").waitFor();
    await this.settled();
    return this;
  }

  /** Opens a scenario by dropping it on the page. */
  async drop(text) {
    await this.page.evaluate((content) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([content], "dropped.scenario"));
      dispatchEvent(new DragEvent("drop", { dataTransfer }));
      return dataTransfer.files[0].arrayBuffer(); // this ends after the page's own read
    }, text);
    await this.settled();
  }

  /** Presses a button. With the keyboard, Tab must lead to it. */
  async press(locator) {
    if (this.input === "mouse") await locator.click();
    else if (this.input === "touch") await locator.tap();
    else {
      const keyTowards = (element) => {
        const order = document.activeElement.compareDocumentPosition(element);
        return order === 0 ? "Enter" : order & Node.DOCUMENT_POSITION_FOLLOWING ? "Tab" : "Shift+Tab";
      };
      const element = await locator.elementHandle();
      for (let key = "", presses = 0; key !== "Enter"; presses++) {
        if (presses > 100) throw new Error(`Tab does not lead to ${locator}`);
        key = await element.evaluate(keyTowards);
        await this.page.keyboard.press(key);
      }
    }
    await this.settled();
  }

  /** Presses the button whose name begins with some words, and then items of its menu. */
  async choose(name, ...items) {
    await this.press(this.button(name));
    await this.menu(...items);
  }

  button(name, within = this.page.locator(".lab")) {
    const options = { name: startingWith(name) };
    return within
      .getByRole("button", options)
      .or(within.getByRole("switch", options))
      .and(this.page.locator(":not(.step > *, .step > i > *, .f-message)"))
      .first();
  }

  async menu(...items) {
    for (const name of items) await this.press(this.button(name, this.page.locator(".menu")));
  }

  /** Like choose, and plays the consequences. */
  async move(name, ...items) {
    await this.choose(name, ...items);
    await this.rest();
  }

  /** Presses Share or an item under More, and then items of its menu. A phone has Share under More too. */
  async useTool(name, ...items) {
    const tools = this.page.locator(".page-tools, aside > .tabs");
    const direct = this.button(name, tools);
    if ((await direct.count()) > 0) await this.press(direct);
    else {
      await this.press(this.button("More", tools));
      await this.menu(name);
    }
    await this.menu(...items);
  }

  /** Opens a new cluster. */
  async startOver() {
    await this.useTool("Start over");
    await this.rest();
  }

  /** Presses a button in the bar of Raft's rules, which it opens if necessary, and then items of its menu. */
  async chooseRule(name, ...items) {
    if ((await this.page.locator(".rules").count()) === 0) await this.choose("Raft’s rules");
    await this.choose(name, ...items);
  }

  /** Plays a question to its answer. */
  async ask(title) {
    await this.useTool("Questions");
    await this.press(this.page.locator(".menu").getByRole("link", { name: title }));
    await this.rest();
  }

  /** Presses a button on a client's card, or in its menu, and plays the consequences. */
  async client(name, item, ...more) {
    const onCard = this.button(item, this.card(name));
    if ((await onCard.count()) > 0) await this.press(onCard);
    else await this.choose(`More for ${name}`, item, ...more);
    await this.rest();
  }

  async type(command) {
    await this.page.getByLabel("Command").fill(command);
    await this.page.keyboard.press("Enter");
    await this.rest();
  }

  /** Runs in the page: reports whether the last move has ended, or playback has paused. */
  static isAtRest = () =>
    !document.querySelector("[data-beat=move], [data-beat=rest]") ||
    document.querySelector(".controls .primary") !== null;

  rest() {
    return this.runUntil(Playground.isAtRest);
  }

  /** Returns the point halfway between two members. */
  async between(first, second) {
    const [a, b] = [await this.member(first).boundingBox(), await this.member(second).boundingBox()];
    return { x: (a.x + b.x + a.width) / 2, y: (a.y + b.y + a.height) / 2 };
  }

  /** Shows Cluster, Members, Space-time, Many runs or Scenario. */
  async show(view) {
    if ((await this.button("View:").count()) > 0) await this.choose("View:", view);
    else await this.useTool(view);
  }

  /** Runs a text in the Scenario view. */
  async edit(text) {
    await this.show("Scenario");
    await this.editor().fill(text);
    await this.choose("Run this text");
  }

  /** Returns a link to this moment. */
  async share() {
    await this.useTool("Share");
    const link = await this.page.getByRole("textbox", { name: "Link" }).inputValue();
    await this.key("Escape");
    return link;
  }

  card = (name) => this.page.getByRole("region", { name, exact: true });
  member = (name) => this.page.locator(`[data-target="${name}"]`);
  editor = () => this.page.getByRole("textbox", { name: "Scenario" });
  headline = () => this.page.locator(".headline");
  story = () => this.page.locator(".story ol");
  lastStep = () => this.page.locator(".step[aria-current]");
  notice = () => this.page.locator(".notice");
  verdict = () => this.page.locator(".verdict");
  clock = () => this.page.locator(".clock");

  /** Returns what identifies the run on the screen: its story, its figure and its time. */
  async summary() {
    await this.settled();
    const figure = await this.page.locator(".f-scene > svg").getAttribute("aria-label");
    return [await this.story().textContent(), figure, await this.clock().textContent()];
  }
}
