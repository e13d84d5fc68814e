import { readFileSync, rmSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "vitest";
import { open } from "../../src/node/index.ts";
import { repository, testArchive } from "../install.ts";
import { Project } from "./project.ts";

const project = new Project([testArchive]);
afterAll(() => project.remove());

test.each(["README.md", "docs/javascript/store.md"])(
  "the code in %s compiles and prints what it says",
  (file) => {
    const guide = readFileSync(path.join(repository, file), "utf8");
    rmSync(project.path("data"), { recursive: true, force: true });
    const code = [...guide.matchAll(/^```js\n(.*?)^```/gms)].map((match) => match[1]).join("");
    project.write("guide.js", code);
    project.write("guide.ts", code);
    const tsc = path.join(repository, "wasm/npm/node_modules/.bin/tsc");
    project.run(tsc, "--noEmit", "--strict", "--module", "nodenext", "--target", "es2022", "guide.ts");
    const printed = [...code.matchAll(/console\.log\(.*\); \/\/ (.*)/g)].map((match) => `${match[1]}\n`);
    expect(printed.length).toBeGreaterThan(0);
    expect(project.run("node", "guide.js")).toBe(printed.join(""));
  },
);

test("the package has the licences of what is compiled into it, and no others", () => {
  const notices = readFileSync(project.path("node_modules/castaway/THIRD_PARTY_NOTICES.txt"), "utf8");
  expect(notices).toMatch(/^Go's runtime/m);
  expect(notices).toMatch(/^github.com\/tidwall\/wal v[^=]*=+\n[^=]*Copyright .* Baker/m);
  expect(notices).toMatch(/^google.golang.org\/grpc v/m);
  expect(notices).not.toMatch(/progressbar|preact/);
});

/** Returns a statement that sets the store's wall clock ahead. */
const skip = (seconds: number) =>
  `Date.prototype.getTime = function () { return this.valueOf() + ${seconds * 1000} };`;

test("a lease ends at its deadline after its last renewal, although the process was killed", () => {
  const renew = `const db = await open("leases");
    const lease = await db.lease(6000);
    await db.put("k", "v", { lease: lease.id });
    ${skip(3000)}
    await lease.keepAlive();
    process.kill(process.pid, "SIGKILL");`;
  expect(() => project.evaluate(renew)).toThrow("has the status null");
  const get = `console.log((await (await open("leases")).get("k"))?.value)`;
  expect([7000, 9600].map((seconds) => project.evaluate(skip(seconds) + get))).toEqual([
    "v\n",
    "undefined\n",
  ]);
});

test("an open store keeps the process alive only while something waits for it", () => {
  expect(project.evaluate(`await (await open("idle")).put("k", "v")`)).toBe("");
  const expiry = `const db = await open("idle");
    const { revision } = await db.put("k", "v", { lease: (await db.lease(600)).id });
    ${skip(599)}
    for await (const event of db.watch("k", { from: revision + 1 })) { console.log(event.type); break; }`;
  expect(project.evaluate(expiry)).toBe("delete\n");
});

test("fake timers that were installed before the import stop neither calls nor leases", () => {
  const script = `const RealDate = Date;
    require("@sinonjs/fake-timers").install({ toNotFake: ["nextTick"] });
    require("castaway").open().then(async (db) => {
      for (let i = 0; i < 2000; i++) await db.put("k", "v");
      await db.put("k", "v", { lease: (await db.lease(600)).id });
      { const Date = RealDate; ${skip(599)} }
      for await (const event of db.watch("k", { from: 2003 })) { console.log(event.type); break; }
    });`;
  expect(project.run("node", "-e", script)).toBe("delete\n");
});

test("CommonJS can require it, and no global changes", () => {
  const script = `const before = Object.keys(globalThis);
    require("castaway").open("cjs").then(() => console.log(Object.keys(globalThis).length - before.length))`;
  expect(project.run("node", "-e", script)).toBe("0\n");
});

test("await using compiles without its lib, and unlocks the directory", () => {
  project.write(
    "using.mts",
    `import { open } from "castaway";
    for (const quota of [1 << 20, 2 << 20]) {
      await using db = await open("using", { quota });
      await using watch = db.watch("k");
      console.log((await db.status()).quota);
    }`,
  );
  const tsc = path.join(repository, "wasm/npm/node_modules/.bin/tsc");
  project.run(tsc, "--strict", "--module", "nodenext", "--target", "es2022", "using.mts");
  for (const file of ["using.mts", "using.mjs"]) expect(project.run("node", file)).toBe("1048576\n2097152\n");
});

test("without Symbol.asyncDispose, a store has the method that bundlers look for", () => {
  const script = `const { asyncDispose, ...others } = Object.getOwnPropertyDescriptors(Symbol);
    globalThis.Symbol = Object.defineProperties(Symbol.bind(), others);
    const db = await open();
    await db[Symbol.for("Symbol.asyncDispose")]();
    await db.get("k").catch((error) => console.log(error.name));`;
  expect(project.evaluate(script)).toBe("UnavailableError\n");
});

test("import and require give the same classes", () => {
  const script = `import("castaway").then(({ StoreError }) => console.log(StoreError === require("castaway").StoreError))`;
  expect(project.run("node", "-e", script)).toBe("true\n");
});

test("where the lock does not work, opening needs an option", () => {
  for (const outcome of [`{ error: { code: "ENOENT" } }`, "{ status: 0 }"]) {
    const script = `process.getBuiltinModule("child_process").spawnSync = () => (${outcome});
      Object.defineProperty(process, "platform", { value: "linux" });
      await open("unlocked").catch((error) => console.log(error.message));
      await open("unlocked", { allowUnlocked: true });`;
    expect(project.evaluate(script)).toMatch(/can't lock the directory.*allowUnlocked/);
  }
});

test("a passing failure to take the lock is not a missing lock", () => {
  const script = `process.getBuiltinModule("child_process").spawnSync = () => ({ error: { code: "EMFILE" } });
    Object.defineProperty(process, "platform", { value: "linux" });
    await open("unlocked", { allowUnlocked: true }).catch((error) => console.log(error.name));`;
  expect(project.evaluate(script)).toBe("UnavailableError\n");
});

test.each(["", "lock"])("a store that has lost its lock does not harm the next opener (%#)", async (file) => {
  const dir = project.path(`removed-${file}`);
  const old = await open(dir);
  await old.put("k", "old");
  rmSync(path.join(dir, file), { recursive: true });
  const next = await open(dir);
  await next.put("k", "new");
  await expect(old.put("k", "late")).rejects.toThrow("removed or replaced");
  await Promise.allSettled([old.close(), next.close()]);
  expect(project.evaluate(`console.log((await (await open("removed-${file}")).get("k")).value)`)).toBe(
    "new\n",
  );
});

test("a failed sync leaves the write unknown, stops the store, and unlocks the directory", () => {
  const script = `const fs = process.getBuiltinModule("fs"), { fdatasync } = fs;
    let fails = false;
    fs.fdatasync = (fd, done) => (fails ? done({ code: "EIO" }) : fdatasync(fd, done));
    const db = await open("failing");
    await db.put("k", "1");
    fails = true;
    for (const call of [() => db.put("j", "2"), () => db.get("k"), () => db.watch("k").next()]) {
      try { await call(); } catch (error) { console.log(error.name); }
    }
    await db.close().catch((error) => console.log(error.message.includes("I/O error")));
    fails = false;
    console.log((await (await open("failing")).get("k")).value);`;
  expect(project.evaluate(script)).toBe("OutcomeUnknownError\nUnavailableError\nUnavailableError\ntrue\n1\n");
});

test("without file descriptors, a store refuses writes and serves reads, and then it recovers", () => {
  const script = `const fs = require("fs"), { open } = require("castaway"), taken = [];
    const takeAll = () => { try { for (;;) taken.push(fs.openSync("package.json")); } catch {} };
    open("descriptors").then(async (db) => {
      await db.put("k", "before");
      for (let i = 0; i < 3; i++) {
        takeAll();
        await db.put("refused", new Uint8Array(1 << 20)).catch((error) => console.log(error.name)); // it fills a file
      }
      console.log((await db.get("k")).value);
      for (const fd of taken) fs.closeSync(fd);
      await db.put("later", "");
      await db.close();
      console.log((await (await open("descriptors")).list()).kvs.map((kv) => kv.key).join());
    });`;
  const output = project.run("sh", "-c", 'ulimit -n 200 && exec node -e "$0"', script);
  expect(output).toMatch(/^(NoSpaceError\n|OutcomeUnknownError\n){3}before\nk,later\n$/);
});

test("writes keep their order when large ones must wait, and reads overtake them", async () => {
  const db = await open(project.path("ordered"), { noSync: true });
  const large = new Uint8Array(1 << 20);
  const writes = await Promise.all(
    Array.from({ length: 90 }, (_, i) => db.put("k", i % 2 ? "small" : large)),
  );
  expect(writes.map((write) => write.revision)).toEqual(writes.map((_, i) => i + 2));

  const backlog = Promise.all(Array.from({ length: 3000 }, () => db.put("k", "v")));
  expect((await db.get("k"))?.version).toBeLessThan(1000);
  await backlog;
  await db.close();
});
