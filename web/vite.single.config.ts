import { defineConfig } from "vite";
import { supportedBrowsers } from "./build/browsers.ts";

/**
 * Builds the script of castaway.html, in which all pages are one file; tools/scripts/site.mjs puts it
 * together.
 */
export default defineConfig({
  base: "./",
  plugins: [supportedBrowsers()],
  build: {
    outDir: "dist-single",
    modulePreload: false,
    chunkSizeWarningLimit: Number.POSITIVE_INFINITY,
    rollupOptions: {
      checks: { bundlerTimings: false },
      input: "src/entry/single.ts",
      // There is only one chunk, so the lab's dynamic imports are inlined.
      output: { entryFileNames: "single.js", codeSplitting: false },
    },
  },
  worker: { format: "es" },
});
