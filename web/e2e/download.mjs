// The size of the lab's download. The lab does not load node.wasm, whose limit is left to wasm/npm/bench.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import { root } from "./browser.mjs";

/** The target is stated for brotli's best quality, which takes a minute. */
export const best = { quality: 11, maxBytes: 1_500_000 };
/** Quality 9 takes seconds, and its result is 15.6% larger. */
export const quick = { quality: 9, maxBytes: 1_734_000 };

const dist = join(root, "web", "dist");

/** Returns the compressed size of each of the site's files that is named, and their sum. */
export function compressedSizes(names, { quality }) {
  const params = { [constants.BROTLI_PARAM_QUALITY]: quality, [constants.BROTLI_PARAM_LGWIN]: 24 };
  const sizeOf = (name) => brotliCompressSync(readFileSync(join(dist, name)), { params }).length;
  const sizes = new Map([...new Set(names)].map((name) => [name, sizeOf(name)]));
  return { sizes, total: [...sizes.values()].reduce((sum, size) => sum + size) };
}

/** Returns the compressed sizes of lab.html, of each file that it names and of the engine, and their sum. */
export function labDownload(level) {
  const assets = readFileSync(join(dist, "lab.html"), "utf8").match(/assets\/[^")]+/g);
  const engine = readdirSync(join(dist, "assets")).filter((name) => /^(castaway|worker)-/.test(name));
  return compressedSizes(["lab.html", ...assets, ...engine.map((name) => `assets/${name}`)], level);
}
