// The size of the lab's download. The lab does not load node.wasm, whose limit is left to wasm/npm/bench.
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";

export const maxLabBytes = 1_500_000;

/** Returns the bytes that the server sends for lab.html and for each file that it names, and their sum. */
export function labDownload() {
  const dist = join(root, "web", "dist");
  const assets = readFileSync(join(dist, "lab.html"), "utf8").match(/assets\/[^")]+/g);
  const sizes = new Map(["lab.html", ...assets].map((name) => [name, servedSize(join(dist, name))]));
  return { sizes, total: [...sizes.values()].reduce((sum, size) => sum + size) };
}

function servedSize(file) {
  return statSync(existsSync(`${file}.br`) ? `${file}.br` : file).size;
}
