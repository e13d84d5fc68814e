import { statSync } from "node:fs";
import { defineConfig } from "vite";
import { supportedBrowsers } from "./build/browsers.ts";
import { contentSecurityPolicy } from "./build/csp.ts";
import { emitDocs } from "./build/docs/plugin.ts";
import { inlineFrontCss } from "./build/inline-css.ts";
import { packModules } from "./build/pack.ts";
import { precache } from "./build/precache.ts";
import { prerenderPages } from "./build/prerender.ts";
import { emitSubpages } from "./build/subpages.ts";

const moduleBytes = Object.fromEntries([
  ...["castaway", "tasks", "terminal"].map((name) => [name, statSync(`engine/${name}.wasm`).size]),
  ["node", statSync("../wasm/npm/modules/node.wasm").size],
]);

export default defineConfig({
  // Relative, so that the built page works from any folder.
  base: "./",
  define: { __MODULE_BYTES__: moduleBytes },
  plugins: [
    prerenderPages(),
    inlineFrontCss(),
    supportedBrowsers(),
    contentSecurityPolicy(),
    precache(),
    // These come after precache, so that the service worker does not download their files.
    packModules(),
    emitSubpages(),
    emitDocs(),
  ],
  build: {
    modulePreload: { polyfill: false },
    rollupOptions: {
      checks: { bundlerTimings: false }, // prerendering is most of the work
      input: {
        index: "index.html",
        lab: "lab.html",
        learn: "learn.html",
        questions: "questions.html",
        bugs: "bugs.html",
        lessons: "lessons.html",
        logs: "logs.html",
        terminal: "terminal.html",
      },
    },
  },
  worker: { format: "es" },
  server: { fs: { allow: [".."] } },
});
