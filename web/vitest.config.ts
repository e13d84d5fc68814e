import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    include: ["test/**/*.test.{ts,tsx}"],
    pool: "threads",
    maxWorkers: "100%",
    // The timeouts only end a test that hangs.
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
});
