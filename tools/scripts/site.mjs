// Usage: node tools/scripts/site.mjs DIR
//
// Writes castaway.html into the folder of the built site: the same pages as one file, which runs by double-click.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { constants, gzipSync } from "node:zlib";

const dist = "web/dist";
const target = process.argv[2];
if (!target) throw new Error("where to? Usage: node tools/scripts/site.mjs DIR");
if (!existsSync(join(dist, "index.html"))) throw new Error(`${dist} has no index.html: run make site`);

/** The one file of the build whose name has a beginning and an end. */
function asset(begin, end) {
  const found = readdirSync(join(dist, "assets")).filter((f) => f.startsWith(begin) && f.endsWith(end));
  if (found.length !== 1) throw new Error(`one ${begin}*${end} expected in ${dist}/assets, found ${found.length}`);
  return join(dist, "assets", found[0]);
}

const text = (file) => readFileSync(file, "utf8");

/** Nothing in a script may look like its end, or like the beginning of a comment. */
const inScript = (code) => code.replaceAll("</script", "<\\/script").replaceAll("<!--", "<\\!--");

const hash = (code) => `'sha256-${createHash("sha256").update(code).digest("base64")}'`;

/** All pages with what they need inside. The policy lets only these scripts and styles run, and nothing be fetched. */
function singleFile() {
  const script = inScript(text("web/dist-single/single.js"));
  const [, early] = /<script>([^]*?)<\/script>/.exec(text(join(dist, "index.html")));
  const looks = ["front", "lab", "learn", "questions", "bugs", "lessons", "logs", "terminal"].map((page) => {
    const style = text(asset(page === "front" ? "index-" : `${page}-`, ".css"));
    return [page, style.replaceAll("</style", "<\\/style")];
  });
  const worker = inScript(text(asset("worker-", ".js")));
  const wasm = (begin) => gzipSync(readFileSync(asset(begin, ".wasm")), { level: constants.Z_BEST_COMPRESSION }).toString("base64");
  const policy = [
    "default-src 'none'",
    `script-src ${hash(script)} ${hash(early)} 'wasm-unsafe-eval' blob:`,
    "worker-src blob:",
    `style-src ${looks.map(([, style]) => hash(style)).join(" ")}`,
    "font-src data:",
    "img-src data: blob:",
    "base-uri 'none'",
    "form-action 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types castaway",
  ].join("; ");
  const head = text(join(dist, "index.html"))
    .replace(/<meta http-equiv="Content-Security-Policy"[^>]*>/, () => `<meta http-equiv="Content-Security-Policy" content="${policy}">`)
    .replace(/^.*<(script type="module"|link rel="(stylesheet|modulepreload)").*\n/gm, "")
    .replace(/<style>[^]*?<\/style>/g, "")
    // The prerendered page links to other files, and could be clicked while this long file is still loading.
    .replace(/(<div id="app">)[^]*(<\/div>)/, "$1$2");
  const parts = [
    `<script type="text/plain" id="inter-license">${text(join(dist, "inter-license.txt"))}</script>`,
    ...looks.map(([page, style]) => `<style data-page="${page}" media="not all">${style}</style>`),
    `<script type="text/plain" id="engine-worker">${worker}</script>`,
    ...["castaway", "tasks", "terminal", "node"].map((name) => `<script type="text/plain" id="${name}-wasm">${wasm(`${name}-`)}</script>`),
    `<script type="module">${script}</script>`,
  ];
  return head.replace("</body>", () => `${parts.join("\n")}\n</body>`);
}

writeFileSync(join(target, "castaway.html"), singleFile());
for (const name of readdirSync(target).sort()) {
  const size = statSync(join(target, name)).size;
  if (name.endsWith(".html")) console.log(`${join(target, name)}: ${Math.ceil(size / 1024)} KiB`);
}
