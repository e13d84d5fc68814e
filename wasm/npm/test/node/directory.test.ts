// What a store leaves in its directory, as the next opener and the castaway command see it.
import { once } from "node:events";
import fs, { readdirSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { DamagedError, LockedError, type OpenOptions, open } from "../../src/node/index.ts";
import { checkAnyLoss, checkForeignLog, type Subject } from "../damage.ts";
import { castawayPath, testArchive } from "../install.ts";
import { readImage, writeImage } from "./image.ts";
import { Project } from "./project.ts";

const project = new Project([testArchive], new URL("app", import.meta.url));
afterAll(() => project.remove());

test("Node and castaway serve share a directory, but never at once", async () => {
  const dir = project.path("shared ä");
  const db = await open(dir);
  await db.put("from", "node");
  expect(() => project.evaluate(`await open("shared ä")`)).toThrow("LockedError");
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
  const restore = (file: string) =>
    project.run(castawayPath, "restore", "--exact-copy", "--data-dir", "restored", file);
  expect(() => restore("short.snapshot")).toThrow(/damaged.*export it again/);
  expect(restore("whole.snapshot")).toContain("restored revision 2");
  expect(project.evaluate(`console.log((await (await open("restored")).get("from")).value)`)).toBe(
    "export\n",
  );
});

test("a directory remembers its history setting, and a reader discards nothing", async () => {
  const dir = project.path("history");
  /** Opens the store, writes enough to exceed the default budget, and returns the revision of the last compaction. */
  const use = async (options: OpenOptions, puts = 12) => {
    const db = await open(dir, options);
    for (let i = 0; i < puts; i++) await db.put("document", "x".repeat(1_000_000));
    return (await db.status().finally(db.close)).compactedRevision;
  };

  expect(await use({ history: Infinity })).toBe(0);
  expect(await use({})).toBe(0);
  expect(await use({ history: 40 }, 0)).toBe(0);
  expect(await use({})).toBe(0);
  expect(await use({ history: 0 }, 0)).toBe(0);
  expect(await use({}, 0)).toBe(0);
  expect(await use({})).toBeGreaterThan(30);
});

test("castaway serve leaves a program's history setting alone, and an export carries it", async () => {
  const dir = project.path("setting");
  await (await open(dir)).close();
  const server = await project.serve(dir);
  await server.request("deleterange", { key: btoa("missing") });
  await server.stop();

  await using limited = await open(dir);
  await using original = await open(undefined, { history: Infinity });
  await using copy = await open();
  await copy.importSnapshot(await original.exportSnapshot(), { exactCopy: true });
  for (let i = 0; i < 12; i++) {
    for (const db of [limited, copy]) await db.put("document", "x".repeat(1_000_000));
  }
  expect((await limited.status()).compactedRevision).toBeGreaterThan(0);
  expect((await copy.status()).compactedRevision).toBe(0);
});

// This needs the right to mount a tmpfs with unshare.
test.runIf(process.platform === "linux")("a store opens on a full disk, to read and delete", () => {
  project.write(
    "full.mjs",
    `import fs from "node:fs";
    import { open } from "castaway";
    const fill = () => { try { fs.appendFileSync("disk/filler", Buffer.alloc(48 << 20)); } catch {} };
    let db = await open("disk/data");
    await db.put("k", "value");
    await db.close();

    fill();
    db = await open("disk/data");
    console.log((await db.get("k")).value);
    await db.delete("k");
    await db.close();

    fill();
    await open("disk/other").catch((error) => console.log(error.name));
    db = await open("disk/data");
    console.log(await db.get("k"));`,
  );
  const script = "mkdir disk && mount -t tmpfs -o size=48m tmpfs disk && node full.mjs";
  expect(project.run("unshare", "-rm", "sh", "-c", script)).toBe("value\nNoSpaceError\nundefined\n");
});

test("a repaired store reports its revisions exactly, and rejects outdated ones", async () => {
  const dir = project.path("repaired");
  const put = async (value: string) => {
    const db = await open(dir);
    return (await db.put("k", value).finally(db.close)).revision;
  };
  await put("kept");
  const lost = await put("lost");
  const log = readdirSync(`${dir}/log`, { recursive: true, encoding: "utf8" }).sort().at(-1);
  fs.truncateSync(`${dir}/log/${log}`, readFileSync(`${dir}/log/${log}`).indexOf("lost"));
  await expect(open(dir)).rejects.toThrow(DamagedError);
  project.run(castawayPath, "repair", "--yes", dir);

  const revision = await put("new");
  const server = await project.serve(dir);
  const { header } = await server.request("range", { key: btoa("k") });
  await server.stop();
  expect(String(revision)).toMatch(/^\d{13,14}$/);
  expect(String(revision)).toBe(header.revision);

  const [db, copy] = [await open(dir), await open()];
  await copy.importSnapshot(await db.exportSnapshot(), { exactCopy: true });
  for (const store of [db, copy]) {
    const swap = (modRevision: number) =>
      store.txn({ compare: [{ key: "k", modRevision }], success: [{ put: "k", value: "swapped" }] });
    expect([(await swap(lost)).succeeded, (await swap(revision)).succeeded]).toEqual([false, true]);
    expect((await store.get("k", { revision }))?.value).toBe("new");
    expect((await store.watch("k", { from: revision + 1 }).next()).value?.modRevision).toBe(revision + 1);
    const { compactedRevision } = await store.status();
    await expect(store.watch("k", { from: lost + 1 }).next()).rejects.toMatchObject({ compactedRevision });
    await store.close();
  }
});

test("only a store in a directory is persisted", async () => {
  const stores = [await open(project.path("persisted")), await open()];
  const statuses = await Promise.all(stores.map((db) => db.status().finally(db.close)));
  expect(statuses.map((status) => status.persisted)).toEqual([true, false]);
  await expect(open(undefined, { persist: "no" as never })).rejects.toThrow(
    "persist: expected true or false",
  );
});

test("calls that are made together share their syncs", async () => {
  const write = vi.spyOn(fs, "writeSync");
  onTestFinished(() => write.mockRestore());
  const db = await open(project.path("together"));
  onTestFinished(db.close);

  await Promise.all(Array.from({ length: 200 }, (_, i) => db.put(`key/${i}`, "counted")));
  const appends = write.mock.calls.filter(([, bytes]) => Buffer.from(bytes).includes("counted"));
  expect(appends.length).toBe(1);

  // Each grant writes again to save its deadline, and the scheduler may split those writes into a few groups.
  write.mockClear();
  await Promise.all(Array.from({ length: 200 }, () => db.lease(600)));
  expect(write.mock.calls.length).toBeLessThan(100);
});

// Go allocates and copies the whole buffer of a read, however little the file holds.
test("opening reads small files with small buffers, also after a large one", async () => {
  const dir = project.path("uneven");
  for (const size of [1_000_000, 1, 1, 1]) {
    const db = await open(dir);
    await db.put("key", "v".repeat(size));
    await db.close();
  }

  const read = vi.spyOn(fs, "readSync");
  onTestFinished(() => read.mockRestore());
  await (await open(dir)).close();
  const bytes = read.mock.calls.reduce((sum, [, buffer]) => sum + buffer.byteLength, 0);
  expect(bytes).toBeGreaterThan(1_000_000);
  expect(bytes).toBeLessThan(1_500_000);
});

test("after any loss or exchange of files, a store is complete or refused", async () => {
  const directory = project.path("damaged");
  const subject: Subject = {
    async use(keys, takesSnapshot) {
      const db = await open(directory);
      for (const key of keys) await db.put(key, "v");
      if (takesSnapshot) await db.reclaimSpace();
      await db.close();
      return readImage(directory);
    },
    async openWith(image) {
      writeImage(directory, image);
      const db = await open(directory).catch((error: Error) => error);
      if (db instanceof Error) return db.name;
      const { kvs } = await db.list();
      await db.close();
      return kvs.map((kv) => kv.key).join();
    },
  };
  await checkAnyLoss(subject, process.env.COMPLETE ? 60 : 10);
  await checkForeignLog(subject);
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
  const verdict = project.run(castawayPath, "check", "--json", "--model", "etcd", "history.jsonl");
  expect(verdict).toContain('"result":"linearizable"');
  project.run(castawayPath, "verify", "killed");
  if (process.env.KILLS) console.log(`${acknowledged.size} acknowledged writes; ${verdict}`);
});
