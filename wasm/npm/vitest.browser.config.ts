import { defineConfig } from "vitest/config";

// The timeouts only end a test that hangs.
export default defineConfig({
  test: {
    include: ["test/{browser,tour}/*.test.ts"],
    globalSetup: "test/browser/setup.ts",
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
});
