// Starts the processes that browser tests need: the castaway binary and the system's Chromium.
import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "@playwright/test";
import { instrument } from "./instrument.mjs";
import { stepTimeout } from "./timeout.ts";

export const root = fileURLToPath(new URL("../../", import.meta.url));
export const binary = process.env.CASTAWAY ?? join(root, "bin", "castaway");

/** Runs the castaway binary, and returns its output. */
export const runCastaway = (args, input) =>
  execFileSync(binary, args, { input, encoding: "utf8", stdio: "pipe", timeout: stepTimeout });

/**
 * The first two features load hidden omnibox pages in every window, which takes as long as loading ours.
 * The rest repeats Playwright's default list, which this one replaces.
 */
const disabledFeatures = [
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
  `--disable-features=${disabledFeatures}`,
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** Runs `castaway play [file]` on a free port. Resolves to its root URL and a stop function. */
export async function servePlayground(file) {
  const { found, stop } = await serve(
    [binary, "play", ...(file ? [file] : [])],
    /castaway: playground at (http:\S+)/,
  );
  return { url: new URL("/", found[1]).href, stop };
}

/** Runs the server of `make play`. Resolves to its root URL and a stop function. */
export async function serveLikeMakePlay() {
  const { found, stop } = await serve(
    [process.execPath, join(root, "web", "play.mjs")],
    /playground at (http:\S+)/,
  );
  return { url: found[1], stop };
}

/**
 * Runs `castaway cluster --page`. Resolves to the members' endpoints, the playground's URL and a stop
 * function.
 */
export async function serveCluster() {
  const { found, stop } = await serve(
    [binary, "cluster", "--page"],
    /ENDPOINTS=(\S+).* at ((http:\S+\/)lab\S+)\n/s,
  );
  return { members: found[1].split(","), page: found[2], url: found[3], stop };
}

/** Runs a server until its output matches a pattern. Resolves to the match and a stop function. */
function serve([program, command, ...args], pattern) {
  return new Promise((resolve, reject) => {
    const server = spawn(program, [command, "--port", "0", "--no-open", ...args], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    const timer = setTimeout(() => server.kill(), stepTimeout).unref();
    let output = "";
    const onOutput = (data) => {
      output += data;
      const found = pattern.exec(output);
      if (!found) return;
      clearTimeout(timer);
      resolve({ found, stop: () => server.kill() });
    };
    server.stdout.on("data", onOutput);
    server.stderr.on("data", onOutput);
    server.on("error", (error) =>
      reject(new Error(`${program} can't be started: ${error.message}; run make build first`)),
    );
    server.on("exit", (code, signal) => {
      const error = new Error(`castaway ${command} ended, ${signal ?? `status ${code}`}: ${output}`);
      if (!server.killed) console.error(error.message);
      reject(error);
    });
  });
}

/** Makes rasterization deterministic, so that equal pages give equal pixels. */
const deterministicFlags = [
  "--disable-partial-raster",
  "--disable-lcd-text",
  "--num-raster-threads=1",
  "--disable-skia-runtime-opts",
];

/** Options for the system's Chromium. With exact, equal pages give equal screenshots. */
export function launchOptions(exact = false) {
  return {
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: exact ? [...flags, ...deterministicFlags] : flags,
  };
}

/** Starts Chromium for a script that is not a test. For manualClock, see instrument.mjs. */
export async function startBrowser({ exact = false, manualClock = false } = {}) {
  const browser = await chromium.launch(launchOptions(exact));
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async (options) => {
    const context = await newContext(options);
    context.setDefaultTimeout(300_000); // catches hangs, but tolerates slow machines
    await context.addInitScript(instrument, { manualClock });
    return context;
  };
  return browser;
}
