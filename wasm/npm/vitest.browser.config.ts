import { defineConfig } from "vitest/config";
import { stepTimeout } from "./test/browser/timeout.ts";

// These tests are short, so limiting each of them to one step limits every kind of wait.
export default defineConfig({
  test: {
    include: ["test/{browser,tour}/*.test.ts"],
    globalSetup: "test/browser/setup.ts",
    testTimeout: stepTimeout,
    hookTimeout: stepTimeout,
    expect: { poll: { timeout: stepTimeout } },
  },
});
