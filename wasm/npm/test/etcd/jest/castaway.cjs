// The tests of a Jest project. release.test.ts runs them in the environments node and jsdom, and as a module.
const { run, SeedError, startCluster, startNode } = require("castaway/test");
const { CompactedError, open, StoreError } = require("castaway");
const browser = require("castaway/browser");
const { Etcd3 } = require("etcd3");
const { once } = require("node:events");
const { mkdtempSync } = require("node:fs");
const { get } = require("node:http");
const { json } = require("node:stream/consumers");
const { setTimeout: sleep } = require("node:timers/promises");

const environment = typeof document === "undefined" ? "node" : "jsdom";

// The timeout only ends a test that hangs.
jest.setTimeout(600_000);
afterEach(() => jest.useRealTimers().restoreAllMocks());

test("a store keeps strings and bytes in a directory", async () => {
  const directory = mkdtempSync("data-");
  let db = await open(directory);
  await db.put("text", "grün");
  await db.put("array", Uint8Array.of(0, 255));
  await db.put("buffer", Buffer.of(1, 254));
  const second = await open(directory);
  expect((await second.bytes.get("array")).value).toHaveLength(2);
  await second.close();
  await db.close();

  db = await open(directory);
  expect((await db.get("text")).value).toBe("grün");
  expect((await db.bytes.get("array")).value).toStrictEqual(Uint8Array.of(0, 255));
  expect((await db.bytes.get("buffer")).value).toStrictEqual(Uint8Array.of(1, 254));
  await db.compact(4);
  await expect(db.get("text", { revision: 2 })).rejects.toThrow(CompactedError);

  const copy = await open();
  await copy.importSnapshot(Buffer.from(await db.exportSnapshot()));
  expect((await copy.get("text")).value).toBe("grün");
  await copy.close();
  await db.close();
});

test("a store's watches, signals and leases work under fake timers", async () => {
  const RealDate = Date;
  jest.useFakeTimers();
  const db = await open();
  const controller = new AbortController();
  const events = db.watch("k", { from: 1, signal: controller.signal });
  await db.put("k", "v", { lease: (await db.lease(600)).id });
  jest.spyOn(RealDate.prototype, "getTime").mockImplementation(() => RealDate.now() + 599_000);
  expect((await events.next()).value.type).toBe("put");
  expect((await events.next()).value.type).toBe("delete");

  const next = events.next();
  controller.abort("enough");
  await expect(next).rejects.toBe("enough");
  await db.close();
});

test("castaway/browser has no storage, and shares its errors", async () => {
  const error = await browser.open("data").catch((error) => error);
  expect(error).toBeInstanceOf(browser.NoStorageError);
  expect(error).toBeInstanceOf(StoreError);
});

test("etcd3 reaches a node, whose leases follow fake timers", async () => {
  jest.useFakeTimers();
  const node = await startNode();
  const etcd = new Etcd3(node.options());
  await etcd.lease(60, { autoKeepAlive: false }).put("k").value("v");
  await jest.advanceTimersByTimeAsync(59_000);
  expect(await etcd.get("k")).toBe("v");
  await jest.advanceTimersByTimeAsync(2_000);
  expect(await etcd.get("k")).toBe(null);
  etcd.close();
  await node.close();
});

test("etcd3 watches a cluster", async () => {
  const cluster = await startCluster({ members: 1 });
  const etcd = new Etcd3(cluster.options());
  const watcher = await etcd.watch().key("k").create();
  const event = new Promise((resolve) => watcher.on("put", resolve));
  await etcd.put("k").value("v");
  expect(`${(await event).value}`).toBe("v");
  await watcher.cancel();
  etcd.close();
  await cluster.close();
});

// Over a socket, grpc-js itself does not work in jsdom.
test("a port serves HTTP", async () => {
  const node = await startNode({ port: 0 });
  const [response] = await once(get(`${node.endpoints[0]}/health`), "response");
  expect(await json(response)).toMatchObject({ health: "true" });
  await node.close();
});

async function failAfterExpiry(cluster) {
  const etcd = new Etcd3(cluster.options());
  await etcd.lease(5, { autoKeepAlive: false }).put("k").value("v");
  await new Promise((resolve) => setTimeout(resolve, 5_000));
  await sleep(5_000);
  throw new Error(`${await etcd.get("k")} in ${new Date().getUTCFullYear()}`);
}

if (environment === "node") {
  test("run has virtual time, and reports a failure", async () => {
    const error = await run(failAfterExpiry, { seed: 0, randomFaults: false }).catch((error) => error);
    expect(error).toBeInstanceOf(SeedError);
    expect(error.cause.message).toBe("null in 2000");
  });
} else {
  test("run names the environment that it needs", async () => {
    await expect(run(failAfterExpiry)).rejects.toThrow("@jest-environment node");
  });
}
