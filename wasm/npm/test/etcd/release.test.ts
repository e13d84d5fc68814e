// Checks the archive of a release with Jest and with two linters. test/tools has the checks that take longer.
import { readFileSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "vitest";
import manifest from "../../package.json" with { type: "json" };
import { releaseArchive, repository } from "../install.ts";
import { Project } from "../node/project.ts";

const project = new Project([releaseArchive]);
afterAll(() => project.remove());

function runTool(name: string, ...args: string[]): string {
  return project.run(path.join(repository, "wasm/npm/node_modules/.bin", name), ...args);
}

test("a Jest project without configuration works in node and in jsdom, also with ES modules", () => {
  const tests = readFileSync(new URL("jest/castaway.cjs", import.meta.url), "utf8");
  project.link("etcd3", "jest");
  project.write("package.json", "{}");
  for (const environment of ["node", "jsdom"]) {
    project.write(`${environment}.test.js`, `/** @jest-environment ${environment} */\n${tests}`);
  }
  expect(JSON.parse(runTool("jest", "--json"))).toMatchObject({ numPassedTestSuites: 2, numPassedTests: 14 });

  const imports = tests
    .replace(/^const (.*) = require\((.*)\)/gm, "import $1 from $2")
    .replace(": sleep", " as sleep");
  project.write("esm.test.mjs", `import { jest } from "@jest/globals";\n${imports}`);
  const output = project.run(
    "node",
    "--experimental-vm-modules",
    "node_modules/jest/bin/jest.js",
    "--json",
    "--env=jsdom",
    "esm.test",
  );
  expect(JSON.parse(output)).toMatchObject({ numPassedTests: 7 });
});

test("publint has no complaint", () => {
  expect(runTool("publint", "--strict", releaseArchive)).toContain("All good!");
});

test("each entry has the right types under each of TypeScript's resolutions", () => {
  const { analysis } = JSON.parse(runTool("attw", "--format=json", releaseArchive));
  expect(Object.keys(analysis.entrypoints)).toEqual(Object.keys(manifest.exports));
  expect(analysis.problems).toEqual([]);
});
