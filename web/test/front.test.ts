// Keeps the front page's snippets true. TestGuideOnFrontPage in etcdtest/internal/programs runs its Go test.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { open } from "../../wasm/npm/src/node/index.ts";
import * as snippets from "../src/front/snippets";
import { lunchRevisions } from "../src/shared/pictures";

test("the one-line test is the README's", () => {
  expect(readFileSync(new URL("../../README.md", import.meta.url), "utf8")).toContain(
    `\n${snippets.testDouble}`,
  );
});

test("the output has the hazard that the diagram retells, at the marked line", () => {
  const line = `seat_test.go:${snippets.requestLine}`;
  expect(snippets.testOutput).toMatch(RegExp(`took effect +${line}\n.*compare fails +${line}\n`));
});

test("the JavaScript prints what it says, and stores the revisions in its picture", async () => {
  const folder = mkdtempSync(join(tmpdir(), "castaway-front-"));
  const db = await open(folder);
  onTestFinished(async () => {
    await db.close();
    rmSync(folder, { recursive: true });
  });

  const printed: string[] = [];
  const log = (...values: string[]) => printed.push(values.join(" "));
  const body = snippets.storeProgram.replace('import { open } from "castaway";', "");
  await Function("open", "console", `return (async () => {${body}\n})()`)(() => db, { log });
  expect(printed).toEqual(snippets.storeProgram.match(/(?<=; \/\/ ).*/g));

  for (const { key, versions = [] } of lunchRevisions.keys ?? []) {
    for (const { revision, value } of versions) {
      expect(await db.get(key, { revision })).toMatchObject({ value, modRevision: revision });
    }
  }
});
