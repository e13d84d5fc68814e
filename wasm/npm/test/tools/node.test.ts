// Checks what the documentation says about compilers, bundlers and test runners in Node.
import { rmSync } from "node:fs";
import path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { releaseArchive, repository } from "../install.ts";
import { Project } from "../node/project.ts";
import { tools } from "./versions.ts";

/** Returns a CommonJS project whose main.mjs prints "ann". */
function newProject(packages: string[]): Project {
  const project = new Project([releaseArchive, ...packages]);
  onTestFinished(() => project.remove());
  project.write("package.json", "{}");
  project.write(
    "main.mjs",
    `import { open } from "castaway";
    open("data").then(async (db) => {
      await db.put("seat/1", "ann");
      console.log((await db.get("seat/1")).value);
    });`,
  );
  return project;
}

function npx(project: Project, command: string): string {
  return project.run("npx", "--no", "--", ...command.split(" "));
}

test.for(["commonjs", "node16"])("TypeScript 5 compiles both entries with --module %s", (module) => {
  const project = newProject([...tools.typescript5, "etcd3@1.1.2", "@types/node@26.6.13"]);
  project.write(
    "main.ts",
    `import { open, type Store } from "castaway";
    import { startNode } from "castaway/test";
    import { Etcd3 } from "etcd3";

    // @ts-expect-error: the types are not any
    const misuse = (db: Store) => db.put(1, "ann");

    Promise.all([open(), startNode()]).then(async ([db, node]) => {
      const etcd = new Etcd3(node.options());
      await Promise.all([db.put("seat/1", "ann"), etcd.put("seat/2").value("bob").exec()]);
      console.log((await db.get("seat/1"))?.value, await etcd.get("seat/2"));
      etcd.close();
    });`,
  );
  npx(project, `tsc --strict --module ${module} main.ts`);
  expect(project.run("node", "main.js")).toBe("ann bob\n");
});

test("webpack needs no configuration, and its output no node_modules", () => {
  const project = newProject(tools.webpack);
  npx(project, "webpack ./main.mjs --mode production --target node");
  rmSync(project.path("node_modules"), { recursive: true });
  expect(project.run("node", "dist/main.js")).toBe("ann\n");
});

test.for([
  ["cjs", "dist/main.cjs"],
  ["esm", "dist/main.mjs"],
] as const)("esbuild names the flag that it needs: %s", ([format, file]) => {
  const project = newProject(tools.esbuild);
  const command = `esbuild main.mjs --bundle --platform=node --format=${format} --outfile=${file}`;
  npx(project, command);
  expect(() => project.run("node", file)).toThrow(/^UnavailableError: .*--external:castaway/m);
  npx(project, `${command} --external:castaway`);
  expect(project.run("node", file)).toBe("ann\n");
});

test("ES modules under Jest get virtual time from --setupFiles", () => {
  const project = newProject([]);
  project.write(
    "sleep.test.mjs",
    `import { setTimeout as sleep } from "node:timers/promises";
    import { run } from "castaway/test";

    async function program() {
      const start = Date.now();
      await sleep(60_000);
      throw new Error(\`slept for \${Date.now() - start} ms\`);
    }
    test("sleep", () => expect(run(program, { seed: 0, randomFaults: false })).rejects.toThrow("for 60000 ms"), 600_000);`,
  );
  const jest = path.join(repository, "wasm/npm/node_modules/.bin/jest");
  const output = project.run(
    "node",
    "--experimental-vm-modules",
    jest,
    "--json",
    "--setupFiles",
    "castaway/test",
  );
  expect(JSON.parse(output)).toMatchObject({ numPassedTests: 1 });
});
