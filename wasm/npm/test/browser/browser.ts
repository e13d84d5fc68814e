// Drives the system's Chromium, or Firefox if the variable FIREFOX has its path.
import puppeteer, { type Browser, type BrowserContext, type LaunchOptions, type Page } from "puppeteer-core";
import type * as entry from "../../src/browser/index.ts";
import { stepTimeout } from "./timeout.ts";

declare global {
  // What the tests keep in a page.
  var castaway: typeof entry;
  /** Returns the options with which the page names the module and the worker itself. */
  var ownAssets: () => Promise<entry.BrowserOptions>;
  var db: entry.Store;
  /** Runs the callbacks of setInterval, which never fire by themselves. */
  var tick: () => void;
  /** Resolves to the name and the message of a promise's error, or to "no error". */
  var errorOf: (promise: Promise<unknown>) => Promise<string>;
  /** What happens to the tab's broadcast messages. Those that are delayed arrive when it's set to "deliver" again. */
  var setBroadcasts: (mode: "deliver" | "delay" | "drop") => void;
}

export const isFirefox = Boolean(process.env.FIREFOX);

export const chromiumPath = process.env.CHROMIUM ?? "/usr/bin/chromium";

/** A name for the loopback address that browsers don't trust. */
export const INSECURE_HOST = "insecure.test";

export function launch(options: LaunchOptions = {}): Promise<Browser> {
  const common = { timeout: stepTimeout, protocolTimeout: stepTimeout, ...options };
  if (process.env.FIREFOX) {
    const extraPrefsFirefox = { "network.dns.localDomains": INSECURE_HOST, ...options.extraPrefsFirefox };
    return puppeteer.launch({
      ...common,
      browser: "firefox",
      executablePath: process.env.FIREFOX,
      extraPrefsFirefox,
    });
  }
  return puppeteer.launch({
    ...common,
    executablePath: options.executablePath ?? chromiumPath,
    args: [
      "--no-sandbox",
      "--disable-gpu",
      "--no-proxy-server",
      // Hidden pages of the browser's own interface take as long to load as a test.
      "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup",
      `--host-resolver-rules=MAP ${INSECURE_HOST} 127.0.0.1`,
      ...(options.args ?? []), // of two values for a flag, the later one counts
    ],
  });
}

/** Opens the test's page. Its intervals stand still, so that no timeout of the store depends on the machine. */
export async function newTab(browser: Browser | BrowserContext, url: string): Promise<Page> {
  const page = await browser.newPage();
  page.setDefaultTimeout(stepTimeout);
  await page.goto(url);
  await prepare(page);
  return page;
}

export async function reload(page: Page): Promise<void> {
  await page.reload();
  await prepare(page);
}

export async function prepare(page: Page): Promise<void> {
  await page.waitForFunction(() => "castaway" in window, { polling: 20 });
  await page.evaluate(() => {
    const intervals: (() => void)[] = [];
    Object.assign(window, {
      setInterval: (callback: () => void) => intervals.push(callback),
      clearInterval: (id: number) => delete intervals[id - 1],
    });
    window.tick = () => intervals.forEach((callback) => void callback());
    window.errorOf = (promise) => promise.then(() => "no error", String);
  });
  await page.evaluate(interceptBroadcasts);
}

/** Defines setBroadcasts in a page. */
function interceptBroadcasts(): void {
  let mode = "deliver";
  const delayed: (() => void)[] = [];
  window.setBroadcasts = (newMode) => {
    mode = newMode;
    if (mode === "deliver") for (const deliver of delayed.splice(0)) deliver();
  };
  window.BroadcastChannel = class extends BroadcastChannel {
    override set onmessage(handler: (event: MessageEvent) => void) {
      super.onmessage = (event) => {
        if (mode === "deliver") handler(event);
        if (mode === "delay") delayed.push(() => handler(event));
      };
    }
  };
}

/** Opens a store as the page's `db`. */
export async function openStore(page: Page, name: string, options: entry.OpenOptions = {}): Promise<void> {
  await page.evaluate(
    async (name, options) => {
      window.db = await castaway.open(name, options);
    },
    name,
    options,
  );
}

export function ownsStore(page: Page, name: string): Promise<boolean> {
  return page.evaluate((name) => {
    return navigator.locks.request("probe", async () => {
      const { held = [] } = await navigator.locks.query();
      const holder = (lock: string) => held.find((l) => l.name === lock)?.clientId;
      return holder(`castaway/${name}/owner`) === holder("probe");
    });
  }, name);
}

/** Kills the process of a tab. Firefox lets a test only close it. */
export async function crash(page: Page): Promise<void> {
  if (!isFirefox) {
    const crashed = new Promise((resolve, reject) => {
      page.once("error", resolve);
      setTimeout(() => reject(new Error("the tab didn't crash")), stepTimeout).unref();
    });
    page.goto("chrome://kill").catch(() => {}); // it never loads
    await crashed;
  }
  await page.close();
}

/**
 * Imitates a page's move into the back/forward cache, where it gets no messages. Chromium and Firefox don't cache a page
 * that has Web Locks, so only the tour in WebKit uses the real cache.
 */
export function enterCache(page: Page): Promise<void> {
  return page.evaluate(() => {
    setBroadcasts("drop");
    dispatchEvent(new PageTransitionEvent("pagehide", { persisted: true }));
  });
}

export function leaveCache(page: Page): Promise<void> {
  return page.evaluate(() => {
    setBroadcasts("deliver");
    dispatchEvent(new PageTransitionEvent("pageshow", { persisted: true }));
  });
}
