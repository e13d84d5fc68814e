import { createHash } from "node:crypto";
import { build, type Plugin } from "vite";
import { labFragment } from "../src/shared/lab-fragment.ts";

/** The scripts of the plot, and those that are useless without the terminal's modules. Each is passed to keepOffline. */
const onDemandScripts = /\/(many-runs|dot-plot|randomness|terminal|node-worker)-.*\.js$/;

/** The modules are large, and few visitors need all of them. */
const isOnDemand = (file: string) => file.endsWith(".wasm") || onDemandScripts.test(file);

/** The front page contains its style sheet, so nothing requests this file. */
const isInlined = (file: string) => /\/index-.*\.css$/.test(file);

/** Emits the service worker, with the list of files to cache and a hash of their contents. */
export function precache(): Plugin {
  return {
    name: "precache",
    apply: "build",
    enforce: "post",
    async generateBundle(_, bundle) {
      const names = Object.keys(bundle).sort();
      const pages = names.filter((f) => f.endsWith(".html"));
      const files = names.filter((f) => !pages.includes(f) && !isInlined(f));
      const onDemand = files.filter(isOnDemand);
      // Asset names already contain a content hash.
      const contents = createHash("sha256").update(files.join());
      for (const name of pages) {
        const page = bundle[name];
        if (page?.type === "asset") contents.update(page.source);
      }
      const version = contents.digest("hex").slice(0, 12);
      const source = await buildWorker(this.environment.config.mode, { version, files, pages, onDemand });
      this.emitFile({ type: "asset", fileName: "sw.js", source });
    },
  };
}

/** A service worker can't import chunks in every browser, so it needs a build of its own. */
async function buildWorker(mode: string, precache: object): Promise<string> {
  const [result] = [
    await build({
      configFile: false,
      logLevel: "warn",
      mode,
      define: {
        __PRECACHE__: JSON.stringify(precache),
        __LAB_FRAGMENT__: JSON.stringify(labFragment.source),
      },
      build: {
        write: false,
        target: "es2022",
        rollupOptions: { input: "src/sw.ts", output: { format: "iife" } },
      },
    }),
  ].flat();
  if (!result || !("output" in result)) throw new Error("the service worker's build has no output");
  return result.output[0].code;
}
