// Usage: node tools/scripts/unless-passed.mjs PART INPUT... -- COMMAND...
//
// Runs the tests of a part, unless they have passed with the same inputs, as go test does. The stamp bin/passed/PART
// has a hash of what the last pass depended on: the command, the names and contents of the input files and folders,
// the environment variables that these files read, and the versions of Node and of the browser.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

const separator = process.argv.indexOf("--");
const [part, ...inputs] = process.argv.slice(2, separator);
const command = process.argv.slice(separator + 1);
if (separator < 0 || inputs.length === 0) throw new Error("usage: unless-passed.mjs PART INPUT... -- COMMAND...");

// What is left out of an input folder. Tests get Go code only through built files, which are inputs themselves. The lock
// files stand for node_modules. The rest is written by tools and tests.
const ignored = /\.(go|tsbuildinfo)$|^(node_modules|bin|shots|__pycache__|\..*)$/;

function* filesOf(path) {
  if (!statSync(path).isDirectory()) return yield path;
  for (const name of readdirSync(path).sort()) {
    const child = join(path, name);
    if (!ignored.test(name) && existsSync(child)) yield* filesOf(child); // a link may lead nowhere
  }
}

function hashInputs() {
  const hash = createHash("sha256");
  const variables = new Set(["NODE_OPTIONS", "NODE_ENV", "TZ", "LANG", "LC_ALL"]);
  for (const file of inputs.flatMap((input) => [...filesOf(input)])) {
    const content = readFileSync(file);
    hash.update(`${file} ${content.length}\n`).update(content);
    if (!/\.[cm]?[jt]sx?$/.test(file)) continue;
    for (const [, name] of String(content).matchAll(/process\.env\.(\w+)/g)) variables.add(name);
  }

  const environment = [...variables].map((name) => process.env[name]);
  const browser = process.env.CHROMIUM && String(spawnSync(process.env.CHROMIUM, ["--version"]).stdout);
  return hash.update(JSON.stringify([command, environment, process.version, browser])).digest("hex");
}

const stamp = join("bin", "passed", part);
const before = hashInputs();
if (existsSync(stamp) && readFileSync(stamp, "utf8") === before) {
  console.log(`skipped ${part}: it has passed with the same inputs. To run it again, remove ${stamp}.`);
  process.exit(0);
}

rmSync(stamp, { force: true });
const { status, error } = spawnSync(command[0], command.slice(1), { stdio: "inherit" });
if (error) throw error;
if (status !== 0) process.exit(status ?? 1);

// After an edit during the run, it is unknown which version has passed.
if (hashInputs() === before) {
  mkdirSync(dirname(stamp), { recursive: true });
  writeFileSync(stamp, before);
}
