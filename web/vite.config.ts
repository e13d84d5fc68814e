import { defineConfig } from "vite";
import { contentSecurityPolicy } from "./build/csp.ts";
import { inlineFrontCss } from "./build/inline-css.ts";
import { precache } from "./build/precache.ts";
import { preloadEngine } from "./build/preload-engine.ts";
import { prerenderFrontPage } from "./build/prerender.ts";
import { emitSubpages } from "./build/subpages.ts";

export default defineConfig({
  // Relative, so that the built page works from any folder.
  base: "./",
  plugins: [
    prerenderFrontPage(),
    inlineFrontCss(),
    preloadEngine(),
    contentSecurityPolicy(),
    precache(),
    emitSubpages(),
  ],
  build: {
    target: "es2023",
    cssTarget: ["chrome123", "firefox120", "safari17.5"],
    modulePreload: { polyfill: false },
    rollupOptions: {
      checks: { bundlerTimings: false }, // prerendering is most of the work
      input: {
        index: "index.html",
        lab: "lab.html",
        bugs: "bugs.html",
        lessons: "lessons.html",
        terminal: "terminal.html",
        sw: "src/sw.ts",
      },
      output: { entryFileNames: ({ name }) => (name === "sw" ? "sw.js" : "assets/[name]-[hash].js") },
    },
  },
  worker: { format: "es" },
  server: { fs: { allow: [".."] } },
});
