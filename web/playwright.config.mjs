import { availableParallelism } from "node:os";
import { defineConfig } from "@playwright/test";
import { launchOptions } from "./e2e/browser.mjs";

const lag = process.env.ENGINE_LAG || "0";
if (!/^\d{1,5}$/.test(lag)) throw new Error(`ENGINE_LAG is "${lag}"; want milliseconds from 0 to 99999`);
const engineLag = Number(lag);

// Timeouts only end tests that hang. They are far above what a busy machine needs.
const stepTimeout = 180_000 + 5 * engineLag;

export default defineConfig({
  testDir: "e2e",
  outputDir: "shots",
  reporter: "list",
  retries: 0,
  forbidOnly: true,
  fullyParallel: true,
  // With a lag, tests are idle most of the time.
  workers: engineLag > 0 ? 6 : Math.min(availableParallelism(), 6),
  timeout: 900_000 + 500 * engineLag,
  expect: { timeout: stepTimeout },
  use: {
    engineLag,
    launchOptions: launchOptions(),
    actionTimeout: stepTimeout,
    viewport: { width: 1440, height: 900 },
    serviceWorkers: "block",
    screenshot: "only-on-failure",
  },
});
