// What sandboxes and bundles need of the store. See docs/reference/javascript.md and examples/javascript.
import fs from "node:fs";
import { pathToFileURL } from "node:url";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { open } from "../../src/node/index.ts";
import { testArchive } from "../install.ts";
import { Project } from "./project.ts";

const project = new Project([testArchive]);
afterAll(() => project.remove());
afterEach(() => void vi.restoreAllMocks());

test("the option wasm is a path, a URL or a module", async () => {
  const file = project.path("node_modules/castaway/modules/node.wasm");
  const url = pathToFileURL(file);
  for (const wasm of [file, url, url.href, await WebAssembly.compile(fs.readFileSync(file))]) {
    await (await open(project.path("bundled"), { wasm })).close();
  }
  await expect(open(undefined, { wasm: "missing.wasm" })).rejects.toThrow(/ENOENT.*missing\.wasm/);
});

test("a permission that Node lacks is named", () => {
  project.write("sandboxed.mjs", `import { open } from "castaway"; await open("sandboxed");`);
  const run = (...flags: string[]) =>
    project.run("node", "--permission", "--allow-fs-read=*", ...flags, "sandboxed.mjs");

  expect(() => run()).toThrow(/UnavailableError: .*--allow-fs-write for .*sandboxed/);
  if (process.platform === "linux") {
    expect(() => run("--allow-fs-write=*")).toThrow(/UnavailableError: .*--allow-child-process/);
  }
});

test("a store opens if, as in Deno, its parent directory and PATH are denied", () => {
  const output = project.evaluate(`const { default: fs } = await import("node:fs");
    const deny = () => { throw Object.assign(new Error("Requires access"), { name: "NotCapable" }); };
    await open(); // loads the module
    for (const name of ["openSync", "statSync", "mkdir"]) {
      const call = fs[name];
      fs[name] = (path, ...rest) => (path.includes("granted") ? call(path, ...rest) : deny());
    }
    const hidePath = (_, name) => (name === "PATH" ? deny() : undefined);
    process.env = new Proxy({}, { get: hidePath, getOwnPropertyDescriptor: hidePath });

    await (await open("granted")).put("key", "value");
    await open("denied").catch((error) => console.log(error.message));`);
  expect(output).toContain("denied: Permission denied (Requires access)");
});

test("an error that is no errno keeps its message", async () => {
  vi.spyOn(fs, "fsync").mockImplementation(() => {
    throw new Error("not implemented");
  });
  await expect(open(project.path("unsynced"))).rejects.toThrow("I/O error (not implemented)");
});
