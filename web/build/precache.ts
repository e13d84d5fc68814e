import { createHash } from "node:crypto";
import type { Plugin } from "vite";

/** The scripts of the plot, and those that are useless without the terminal's modules. Each is passed to keepOffline. */
const onDemandScripts = /\/(many-runs|dot-plot|randomness|terminal|node-worker)-.*\.js$/;

/** The modules are large, and few visitors need all of them. */
const isOnDemand = (file: string) => file.endsWith(".wasm") || onDemandScripts.test(file);

/** The front page contains its style sheet, so nothing requests this file. */
const isInlined = (file: string) => /\/index-.*\.css$/.test(file);

/** Injects the list of files to cache, and a hash of their contents, into the service worker. */
export function precache(): Plugin {
  return {
    name: "precache",
    apply: "build",
    enforce: "post",
    generateBundle(_, bundle) {
      const sw = bundle["sw.js"];
      if (sw?.type !== "chunk") throw new Error("the build has no sw.js");
      const names = Object.keys(bundle).sort();
      const pages = names.filter((f) => f.endsWith(".html"));
      const files = names.filter((f) => f !== "sw.js" && !pages.includes(f) && !isInlined(f));
      const onDemand = files.filter(isOnDemand);
      // Asset names already contain a content hash.
      const contents = createHash("sha256").update(files.join());
      for (const name of pages) {
        const page = bundle[name];
        if (page?.type === "asset") contents.update(page.source);
      }
      const version = contents.digest("hex").slice(0, 12);
      sw.code = sw.code.replace("__PRECACHE__", JSON.stringify({ version, files, pages, onDemand }));
    },
  };
}
