// Usage: node tools/scripts/notices.mjs npm|site|OS/ARCH
//
// Prints THIRD_PARTY_NOTICES.txt for the npm package, the site, or a release archive, which contains the site.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const go = (args, env) => execFileSync("go", args, { env: { ...process.env, ...env }, encoding: "utf8" }).trim();
const read = (path) => readFileSync(path, "utf8").replaceAll("\r", "").trimEnd();

/** The components by the text of their notice, which many of them share. */
const notices = new Map();

function add(component, text) {
  notices.set(text, (notices.get(text) ?? new Set()).add(component));
}

/** Adds the licences and notices in some directories. If there is none, it adds `fallback` or fails. */
function addFiles(component, directories, fallback) {
  const isNotice = (name) => /^(licen[cs]e|copying|notice|patents)(\.md|\.txt|-\w+)?$/i.test(name);
  const files = directories.flatMap((dir) => readdirSync(dir).filter(isNotice).map((name) => join(dir, name)));
  for (const file of files) add(component, read(file));
  if (files.length > 0) return;
  if (!fallback) throw new Error(`${component} has no license in ${directories[0]}: check that it may be distributed`);
  add(component, fallback);
}

/** Adds the modules that some programs import. A package may have a licence of its own, beside its module's. */
function addGoModules(platform, tags, ...programs) {
  const [GOOS, GOARCH] = platform.split("/");
  const format = "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}{{end}}";
  const lines = go(["list", "-deps", "-tags", tags, "-f", format, ...programs], { GOOS, GOARCH, CGO_ENABLED: "0" });
  for (const line of lines.split("\n").sort()) {
    const [module, root, dir] = line.split("\t");
    const directories = [dir];
    while (directories[0].length > root.length) directories.unshift(dirname(directories[0]));
    addFiles(module, directories);
  }
}

function addSite() {
  addGoModules("js/wasm", "", "./wasm", "./wasm/tasks", "./wasm/terminal");
  addGoModules("wasip1/wasm", "", "./wasm/node");
  const { packages } = JSON.parse(read("web/package-lock.json"));
  for (const [path, { dev, devOptional, version }] of Object.entries(packages)) {
    if (!path || dev || devOptional) continue;
    // One package has its notices at the top of its code instead of in a file.
    const banner = path.endsWith("/xz-decompress") && read(`web/${path}/dist/package/xz-decompress.js`).split("\n(")[0];
    addFiles(`${path.split("node_modules/").at(-1)} ${version}`, [join("web", path)], banner);
  }
  add("the typeface Inter", read("web/public/inter-license.txt"));
}

const artifact = process.argv[2] ?? "";
if (!/^(npm|site|\w+\/\w+)$/.test(artifact)) throw new Error("usage: node tools/scripts/notices.mjs npm|site|OS/ARCH");

// Some distributions move Go's licence out of GOROOT.
addFiles("Go's runtime and standard library", [go(["env", "GOROOT"])], "See https://go.dev/LICENSE.");
// The package's own npm dependencies are installed beside it, with their licences.
if (artifact === "npm") {
  addGoModules("wasip1/wasm", "", "./wasm/node");
  addGoModules("js/wasm", "grpcnotrace", "./wasm/etcd");
} else addSite();
if (artifact.includes("/")) addGoModules(artifact, "page", "./cmd/castaway");

const rule = "=".repeat(80);
console.log("Castaway includes the following third-party software, under these licenses.");
for (const [text, components] of notices) console.log(["", rule, ...components, rule, "", text].join("\n"));
