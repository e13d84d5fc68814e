// The three browser engines behind one interface. Debian has WebDriver for WebKit, but only BiDi for Firefox.
import { createRequire } from "node:module";
import puppeteer, { type Browser } from "puppeteer-core";
import { launch } from "../browser/browser.ts";
import { stepTimeout } from "../browser/timeout.ts";

// The published types lack most of these.
const require = createRequire(import.meta.url);
const { Builder, By } = require("selenium-webdriver");
const { findFreePort } = require("selenium-webdriver/net/portprober");
const { DriverService } = require("selenium-webdriver/remote");

export interface Tab {
  goto(url: string): Promise<unknown>;
  /** Presses the browser's button. */
  go(direction: "back" | "forward"): Promise<unknown>;
  /** Evaluates an expression, and awaits its result. */
  evaluate(expression: string): Promise<unknown>;
  click(xpath: string): Promise<void>;
  /** Types into the element that has the focus. */
  type(text: string): Promise<void>;
  close(): Promise<void>;
}

export interface Driver {
  newTab(): Promise<Tab>;
  quit(): Promise<void>;
}

const size = { width: 1280, height: 900 };

async function puppeteerTab(browser: Browser): Promise<Tab> {
  const page = await browser.newPage();
  await page.setViewport(size);
  page.setDefaultTimeout(0);
  return {
    goto: (url) => page.goto(url),
    go: (direction) => (direction === "back" ? page.goBack() : page.goForward()),
    evaluate: (expression) => page.evaluate(expression),
    click: (xpath) => page.click(`xpath/${xpath}`),
    type: (text) => page.keyboard.type(text),
    close: () => page.close(),
  };
}

function puppeteerDriver(browser: Browser): Driver {
  return { newTab: () => puppeteerTab(browser), quit: () => browser.close() };
}

/** Starts WebKitGTK, which needs a display. An automated session is always a private one. */
async function webkitDriver(): Promise<Driver> {
  const port = await findFreePort();
  const service = new DriverService("WebKitWebDriver", {
    port,
    loopback: true,
    args: [`--port=${port}`],
    env: { ...process.env, WEBKIT_DISABLE_COMPOSITING_MODE: "1", WEBKIT_DISABLE_DMABUF_RENDERER: "1" },
  });

  // These features are on in Safari, and off in this port.
  const args = ["--automation", "--features=+StorageAPI,+StorageAPIEstimate,+FileSystem,+AccessHandle"];
  const driver = await new Builder()
    .usingServer(await service.start(stepTimeout))
    .withCapabilities({
      browserName: "MiniBrowser",
      "webkitgtk:browserOptions": { args },
      timeouts: { script: stepTimeout },
    })
    .build();
  const firstWindow = await driver.getWindowHandle();
  return {
    async newTab() {
      await driver.switchTo().window(firstWindow); // the current one may have been closed
      await driver.switchTo().newWindow("window");
      await driver.manage().window().setRect(size);
      return webkitTab(driver, await driver.getWindowHandle());
    },
    quit: () => driver.quit().finally(() => service.kill()),
  };
}

function webkitTab(driver: ReturnType<typeof require>, handle: string): Tab {
  /** WebDriver sends each command to the current window. */
  const inTab =
    <Result>(command: (argument: string) => Promise<Result>) =>
    async (argument = "") => {
      await driver.switchTo().window(handle);
      return command(argument);
    };
  return {
    goto: inTab((url) => driver.get(url)),
    go: inTab((direction) => driver.navigate()[direction]()),
    evaluate: inTab((expression) => driver.executeScript(`return ${expression}`)),
    // The driver's own click refuses SVG groups, so this moves the mouse, as Puppeteer does.
    click: inTab(async (xpath) => {
      const center = await driver.executeScript(
        `arguments[0].scrollIntoView({ block: "nearest", behavior: "instant" });
        const { x, y, width, height } = arguments[0].getBoundingClientRect();
        return { x: Math.round(x + width / 2), y: Math.round(y + height / 2) };`,
        await driver.findElement(By.xpath(xpath)),
      );
      // Without the pause, the next click in the same place would count as a double click, which lessons ignore.
      await driver.actions().move(center).click().pause(600).perform();
    }),
    type: inTab((text) => driver.switchTo().activeElement().sendKeys(text.replaceAll("\n", "\uE007"))),
    close: inTab(() => driver.close()),
  };
}

export const drivers = {
  Chromium: async () => puppeteerDriver(await launch()),
  Firefox: async () =>
    puppeteerDriver(
      await puppeteer.launch({ browser: "firefox", executablePath: "/usr/bin/firefox-esr", timeout: 0 }),
    ),
  WebKit: webkitDriver,
};
