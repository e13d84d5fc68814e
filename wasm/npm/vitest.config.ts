import { defineConfig } from "vitest/config";

// The timeouts only end a test that hangs.
export default defineConfig({
  test: {
    include: ["test/**/*.test.ts"],
    exclude: ["test/{browser,tour}/**"],
    maxWorkers: "100%", // by default, one of two cores would idle
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
});
