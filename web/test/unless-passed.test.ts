// The script with which make test skips the parts that have passed.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";

const script = fileURLToPath(new URL("../../tools/scripts/unless-passed.mjs", import.meta.url));

test("a part is skipped only if it has passed with the same inputs", () => {
  const cwd = mkdtempSync(join(tmpdir(), "castaway-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));

  for (const [change, want] of [
    ["mkdir in; echo process.env.SOME_LAG >in/a.js; echo 1 >in/b", "ran"],
    ["touch in/b in/source.go elsewhere", "skipped"],
    ["echo 2 >in/b; touch -t 200101010000 in/b", "ran"],
    ["mv in/b in/c", "ran"],
    ["rm in/c", "ran"],
    ["export UNRELATED=1", "skipped"],
    ["export SOME_LAG=1", "ran"],
    ["export DURING=false", "failed"],
    ["export DURING=false", "failed"],
    ["export DURING='touch in/d'", "ran"],
    ["rm in/d", "ran"],
    ["true", "skipped"],
    ["rm -r in", "failed"],
  ]) {
    const commands = `${change}; node "$0" part in -- sh -c 'echo ran; $DURING'`;
    const { status, stdout } = spawnSync("sh", ["-c", commands, script], { cwd, encoding: "utf8" });
    expect(status === 0 ? stdout.split(/\s/)[0] : "failed", change).toBe(want);
  }
});
