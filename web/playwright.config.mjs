import { availableParallelism } from "node:os";
import { defineConfig } from "@playwright/test";
import { launchOptions } from "./e2e/browser.mjs";
import { engineLag, stepTimeout } from "./e2e/timeout.ts";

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
  expect: { timeout: stepTimeout, toPass: { timeout: stepTimeout } },
  use: {
    engineLag,
    launchOptions: launchOptions(),
    actionTimeout: stepTimeout,
    navigationTimeout: stepTimeout,
    viewport: { width: 1440, height: 900 },
    serviceWorkers: "block",
    screenshot: "only-on-failure",
  },
});
