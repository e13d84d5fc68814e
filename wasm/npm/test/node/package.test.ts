import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";
import { createInterface } from "node:readline";
import { afterAll, expect, test } from "vitest";
import { LockedError, open } from "../../src/node/index.ts";
import { checkAnyLoss, type Subject } from "../damage.ts";
import { repository, testArchive } from "../install.ts";
import { Project } from "./project.ts";

const project = new Project([testArchive], new URL("app", import.meta.url));
afterAll(() => project.remove());

test("the guide's examples compile and print what it says", () => {
  const guide = readFileSync(path.join(repository, "docs/javascript/store.md"), "utf8");
  const code = [...guide.matchAll(/^```js\n(.*?)^```/gms)].map((match) => match[1]).join("");
  project.write("guide.js", code);
  project.write("guide.ts", code);
  const tsc = path.join(repository, "wasm/npm/node_modules/.bin/tsc");
  project.run(tsc, "--noEmit", "--strict", "--module", "nodenext", "--target", "es2022", "guide.ts");
  const printed = [...code.matchAll(/console\.log\(.*\); \/\/ (.*)/g)].map((match) => `${match[1]}\n`);
  expect(printed.length).toBeGreaterThan(5);
  expect(project.run("node", "guide.js")).toBe(printed.join(""));
});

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

test("import and require give the same classes", () => {
  const script = `import("castaway").then(({ StoreError }) => console.log(StoreError === require("castaway").StoreError))`;
  expect(project.run("node", "-e", script)).toBe("true\n");
});

test("Node and castaway serve share a directory, but never at once", async () => {
  const dir = project.path("shared ä");
  const db = await open(dir);
  await db.put("from", "node");
  await expect(open(dir)).rejects.toThrow(LockedError);
  await expect(project.serve(dir)).rejects.toThrow("in use by another process");
  await db.close();

  const server = await project.serve(dir);
  await expect(open(dir, { allowUnlocked: true })).rejects.toThrow(LockedError);
  const response = await server.request("put", { key: btoa("from"), value: btoa("serve"), prev_kv: true });
  await server.stop();
  expect(atob(response.prev_kv.value)).toBe("node");
  expect(project.evaluate(`console.log((await (await open("shared ä")).get("from")).value)`)).toBe("serve\n");
});

test("castaway restore reads an exported snapshot, but not a damaged one", async () => {
  project.evaluate(`const db = await open();
    await db.put("from", "export");
    const { writeFileSync } = await import("node:fs");
    writeFileSync("whole.snapshot", await db.exportSnapshot());
    writeFileSync("short.snapshot", (await db.exportSnapshot()).subarray(0, -1));`);
  const restore = (file: string) => project.run(project.castaway, "restore", "--data-dir", "restored", file);
  expect(() => restore("short.snapshot")).toThrow(/damaged.*export it again/);
  expect(restore("whole.snapshot")).toContain("restored revision 2");
  expect(project.evaluate(`console.log((await (await open("restored")).get("from")).value)`)).toBe(
    "export\n",
  );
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
  const script = `const fs = process.getBuiltinModule("fs"), { fsync } = fs;
    let fails = false;
    fs.fsync = (fd, done) => (fails ? done({ code: "EIO" }) : fsync(fd, done));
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

test("an open store waits for a free file descriptor, but not forever", () => {
  const script = `const fs = require("fs"), timers = require("timers/promises"), taken = [];
    const takeAll = () => { try { for (;;) taken.push(fs.openSync("package.json")); } catch {} };
    // Each pause of the store frees one descriptor at first, and none later. Listing a directory takes two.
    let frees = true;
    timers.setTimeout = async () => void (frees && fs.closeSync(taken.pop()));
    require("castaway").open("descriptors").then(async (db) => {
      takeAll();
      const before = taken.length;
      await db.put("k", new Uint8Array(1 << 20)); // fills a file of the log
      await db.reclaimSpace();
      console.log(taken.length < before);
      frees = false;
      takeAll();
      await db.put("k", new Uint8Array(1 << 20)).then(() => db.reclaimSpace()).catch((error) => console.log(error.message));
    });`;
  const output = project.run("sh", "-c", 'ulimit -n 200 && exec node -e "$0"', script);
  expect(output).toMatch(/^true\n.*Too many open files.*open the directory again/);
});

test("writes keep their order when large ones must wait, and reads overtake them", async () => {
  const db = await open(project.path("ordered"), { durability: "relaxed" });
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

test("after any loss of files, a store is complete or refused", async () => {
  const directory = project.path("damaged");
  const subject: Subject = {
    async use(keys, takesSnapshot) {
      const db = await open(directory);
      for (const key of keys) await db.put(key, "v");
      if (takesSnapshot) await db.reclaimSpace();
      await db.close();
      const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
      const files = names.filter(
        (name) => name !== "ballast" && statSync(path.join(directory, name)).isFile(),
      );
      return Object.fromEntries(files.map((name) => [name, [...readFileSync(path.join(directory, name))]]));
    },
    async openWith(image) {
      rmSync(directory, { recursive: true });
      for (const [name, data] of Object.entries(image)) {
        mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
        writeFileSync(path.join(directory, name), Uint8Array.from(data));
      }
      const db = await open(directory).catch((error: Error) => error);
      if (db instanceof Error) return db.name;
      const { kvs } = await db.list();
      await db.close();
      return kvs.map((kv) => kv.key).join();
    },
  };
  await checkAnyLoss(subject, process.env.COMPLETE ? 60 : 10);
});

const KILLS = Number(process.env.KILLS ?? 4);

test(`${KILLS} kills lose no acknowledged write and no event`, async () => {
  const history: object[] = [];
  /** The values that the watches have reported, and those that were acknowledged, by revision. */
  const [watched, acknowledged] = [["", ""], new Map<number, string>()];
  for (let run = 0; run < KILLS; run++) {
    const child = project.start("node", "clients.js", "killed", String(run), String(watched.length));
    const exited = once(child, "exit");
    child.stderr.pipe(process.stderr);
    const pending = new Map<string, string>();
    // Every fifth run is killed at some time after its start, which is mostly during recovery.
    if (run % 5 === 2) setTimeout(() => child.kill("SIGKILL"), Math.random() * 500);
    let linesLeft = 1 + Math.floor(Math.random() * 1500);
    for await (const line of createInterface(child.stdout)) {
      if (--linesLeft === 0) child.kill("SIGKILL");
      const event = JSON.parse(line);
      if (event.type === "event") {
        expect(event.modRevision).toBe(watched.push(event.value) - 1);
        continue;
      }
      history.push(event);
      const value = JSON.stringify(event.request ?? "").match(/[\d.]+\/\d+/)?.[0] ?? "";
      if (event.type === "invoke") pending.set(event.client, value);
      else if (pending.get(event.client) && event.response.succeeded !== false) {
        expect(acknowledged.has(event.response.revision), "a revision is used again").toBe(false);
        acknowledged.set(event.response.revision, pending.get(event.client) as string);
      }
      if (event.type === "ok") pending.delete(event.client);
    }
    expect(await exited).toEqual([null, "SIGKILL"]);
    for (const client of pending.keys()) history.push({ type: "info", client });
  }

  const db = await open(project.path("killed"));
  const { revision } = await db.status();
  const events = db.watch({ prefix: "" }, { from: watched.length });
  while (watched.length <= revision) watched.push((await events.next()).value?.value as string);
  await db.close();
  expect(acknowledged.size).toBeGreaterThan(0);
  expect([...acknowledged].filter(([revision, value]) => watched[revision] !== value)).toEqual([]);
  project.write("history.jsonl", history.map((event) => JSON.stringify(event)).join("\n"));
  const verdict = project.run(project.castaway, "check", "--model", "etcd", "history.jsonl");
  expect(verdict).toMatch(/^linearizable/);
  project.run(project.castaway, "verify", "killed");
  if (process.env.KILLS) console.log(`${acknowledged.size} acknowledged writes; ${verdict}`);
});
