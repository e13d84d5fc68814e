// Runs the examples of docs/javascript/testing.md as a reader would: in a project of their own, with the packed package.

import { spawnSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { castawayPath, releaseArchive, repository } from "../install.ts";
import { Project } from "../node/project.ts";

const guide = readFileSync(join(repository, "docs/javascript/testing.md"), "utf8");
const blocks = (language: string) =>
  [...guide.matchAll(RegExp(`^\`{3}${language}\n(.*?)^\`{3}`, "gms"))].map((m) => `${m[1]}`);

const project = new Project([releaseArchive]);
afterAll(() => project.remove());
project.link("etcd3", "vitest");

/** Writes an example to the file that its first line names. */
function write(example: string): void {
  project.write(example.match(/^\/\/ (\S+\.js)/)?.[1] ?? expect.fail(`no name: ${example}`), example);
}

/** Applies a diff that only adds lines. */
function applyDiff(example: string, diff: string): string {
  const unmarked = (text: string) => text.replace(/^./gm, "");
  return example.replace(unmarked(diff.replace(/^\+.*\n/gm, "")), unmarked(diff));
}

/** Runs vitest, and returns the messages of the tests that have failed. */
function vitest(env: Record<string, string>, ...args: string[]): string[] {
  const report = ["--reporter=json", "--outputFile=report.json"];
  rmSync(project.path("report.json"), { force: true });
  const { stderr, status } = spawnSync(
    process.execPath,
    ["node_modules/vitest/vitest.mjs", "run", ...report, "--no-isolate", "--maxWorkers=1", ...args],
    { cwd: project.root, encoding: "utf8", env: { ...process.env, TMPDIR: project.root, ...env } },
  );
  const files: { message: string; assertionResults: { failureMessages: string[] }[] }[] = JSON.parse(
    readFileSync(project.path("report.json"), "utf8"),
  ).testResults;
  expect(files).not.toEqual([]);
  const failures = files
    .flatMap((f) => [f.message, ...f.assertionResults.flatMap((t) => t.failureMessages)])
    .filter(Boolean);
  expect(status, stderr).toBe(failures.length > 0 ? 1 : 0); // an uncaught error shows only here
  return failures;
}

test("the wrong programs fail as shown, castaway run replays that, and all other examples pass", () => {
  const examples = blocks("js");
  const fix = examples.findLast((example) => example.startsWith("// counter.js")) ?? "";
  for (const example of examples) if (example !== fix) write(example);
  const shown = `${blocks("text")[0]}`;
  const seed = `${shown.match(/CASTAWAY_SEED=(\d+)/)?.[1]}`;
  const [printed = ""] = vitest({}, "counter.test.js");
  const [, hash, file = ""] = printed.match(/\(hash (\w+)\): castaway run (.*)/) ?? [];
  const message = printed.slice(0, printed.indexOf("\n    at "));
  expect(`${message.replaceAll(dirname(file), "/tmp/castaway-Xq3vTb")}\n`).toBe(shown);

  const replay = spawnSync(castawayPath, ["run", file], {
    encoding: "utf8",
  });
  expect(replay.stdout + replay.stderr).toContain(hash);

  expect(vitest({}, "worker.test.js")).toEqual([expect.stringMatching(/'jobs\/.*program-crash: /s)]);

  write(fix);
  write(
    applyDiff(`${examples.find((example) => example.startsWith("// worker.js"))}`, `${blocks("diff")[0]}`),
  );
  expect(vitest({ CASTAWAY_SEEDS: `${Number(seed) + 3}` })).toEqual([]);
});
