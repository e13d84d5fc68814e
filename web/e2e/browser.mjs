// Starts what the tests need: the playground as people start it, and Debian's Chromium.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "@playwright/test";
import { instrument } from "./instrument.mjs";

export const root = fileURLToPath(new URL("../../", import.meta.url));
export const binary = process.env.CASTAWAY ?? join(root, "bin", "castaway");

/**
 * What the browser is to do without. It has two pages of its own behind the address bar of every window, which take as
 * long to load as ours. The rest is Playwright's list, which this one replaces.
 */
const without = [
  "WebUIOmniboxPopup",
  "WebUIOmniboxAimPopup",
  "AimEnabled",
  "AvoidCorsURLLoaderRestartOnRedirect",
  "AvoidUnnecessaryBeforeUnloadCheckSync",
  "DestroyProfileOnBrowserClose",
  "HttpsFirstBalancedModeAutoEnable",
  "HttpsUpgrades",
  "LensOverlay",
  "MediaRouter",
  "NetworkTimeServiceQuerying",
  "OptimizationHints",
  "PaintHolding",
  "PreconnectToSearch",
  "ThirdPartyStoragePartitioning",
];

const flags = [
  `--disable-features=${without}`,
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** Serves the playground on a free port, with a scenario file if there is one; resolves to its address and a function that ends it. */
export async function servePlayground(file) {
  const { found, stop } = await serve(
    ["play", ...(file ? [file] : [])],
    /castaway: playground at (http:\S+)/,
  );
  return { url: found[1], stop };
}

/** Serves a simulated cluster with its page; resolves to the page's address, those of the members, and a function that ends it. */
export async function serveCluster() {
  const { found, stop } = await serve(["cluster", "--page"], /ENDPOINTS=(\S+).* at ((http:\S+\/)lab\S+)\n/s);
  return { members: found[1].split(","), page: found[2], url: found[3], stop };
}

/** Runs a command of castaway on free ports; resolves to what it says that matches a pattern, and a function that ends it. */
function serve([command, ...args], pattern) {
  return new Promise((resolve, reject) => {
    const server = spawn(binary, [command, "--port", "0", "--no-open", ...args], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    let said = "";
    const hear = (data) => {
      said += data;
      const found = pattern.exec(said);
      if (found) resolve({ found, stop: () => server.kill() });
    };
    server.stdout.on("data", hear);
    server.stderr.on("data", hear);
    server.on("error", (error) =>
      reject(new Error(`${binary} can't be started: ${error.message}; run make build first`)),
    );
    server.on("exit", (code, signal) => {
      const error = new Error(`castaway ${command} ended, ${signal ?? `status ${code}`}: ${said}`);
      if (!server.killed) console.error(error.message);
      reject(error);
    });
  });
}

/** Draws every picture whole and in the same order, so that equal pages give equal pixels. */
const exactly = [
  "--disable-partial-raster",
  "--disable-lcd-text",
  "--num-raster-threads=1",
  "--disable-skia-runtime-opts",
];

/** Options for the system's Chromium. With exact, equal pages give equal screenshots. */
export function launchOptions(exact = false) {
  return {
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: exact ? [...flags, ...exactly] : flags,
  };
}

/** Starts Chromium for a script that is not a test. For manualClock, see instrument.mjs. */
export async function startBrowser({ exact = false, manualClock = false } = {}) {
  const browser = await chromium.launch(launchOptions(exact));
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async (options) => {
    const context = await newContext(options);
    context.setDefaultTimeout(300_000); // only what hangs fails, not what is slow
    await context.addInitScript(instrument, { manualClock });
    return context;
  };
  return browser;
}
