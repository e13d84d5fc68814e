// Kills the owner again and again while clients in three tabs read, write and watch. RUNS is the number of kills.
import { spawnSync } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import type { Browser, Page } from "puppeteer-core";
import { expect, inject, onTestFinished, test } from "vitest";
import type { KeyValue, ListResult, PutResult, TxnResult, WatchEvent } from "../../src/types.ts";
import { castawayPath, repository } from "../install.ts";
import { crash, isFirefox, launch, newTab, openStore, ownsStore } from "./browser.ts";
import { stepTimeout } from "./timeout.ts";

const KILLS = Number(process.env.RUNS ?? 4);
const CLIENTS_PER_TAB = 8;

type Request =
  | { kind: "get"; key: string }
  | { kind: "put"; key: string; value: string }
  | { kind: "cas"; key: string; value: string; modRevision: number };

/** A result of the store, or the text of an error. */
type Outcome = ListResult | PutResult | TxnResult | string;

interface Operation {
  client: string;
  request: Request;
  call: number;
  return?: number;
  outcome?: Outcome;
}

declare global {
  /** Reports the outcome of a client's last request, and returns its next one. */
  var nextRequest: (client: number, outcome?: string) => Promise<Request | null>;
  /** Reports the event at `index` in a tab's watch. In Firefox, puppeteer can reorder concurrent calls. */
  var reportEvent: (event: string, index?: number) => void;
}

/** The history is kept here, where it outlives the tabs. A call is recorded before it starts, a return after it. */
class Run extends EventEmitter {
  readonly operations: Operation[] = [];
  /** The events of each tab's watch, and the revision from which it was started. */
  readonly watches: { from: number; events: WatchEvent[] }[] = [];
  readonly modRevisions = new Map<string, number>();
  isStopping = false;
  #clock = 0;

  call(client: string, request: Request): Operation {
    const operation = { client, request, call: ++this.#clock };
    this.operations.push(operation);
    return operation;
  }

  return(operation: Operation, outcome: Outcome): void {
    Object.assign(operation, { return: ++this.#clock, outcome });
    this.emit("progress");
  }

  newRequest(): Request {
    const n = this.operations.length;
    const [key, value] = [`key/${n % 7}`, `value/${n}`];
    const kind = (["put", "get", "cas"] as const)[n % 3] ?? "get";
    return { kind, key, value, modRevision: this.modRevisions.get(key) ?? 0 };
  }

  async until(isDone: () => boolean): Promise<void> {
    const signal = AbortSignal.timeout(stepTimeout);
    while (!isDone()) await once(this, "progress", { signal });
  }
}

/** Runs in a tab. It resolves when its clients have been stopped. */
async function work(numClients: number, from: number): Promise<void> {
  const execute = (r: Request) => {
    if (r.kind === "put") return db.put(r.key, r.value);
    if (r.kind === "get") return db.list({ prefix: r.key });
    return db.txn({
      compare: [{ key: r.key, modRevision: r.modRevision }],
      success: [{ put: r.key, value: r.value }],
    });
  };
  const watch = async () => {
    let index = 0;
    for await (const event of db.watch({ prefix: "" }, { from })) reportEvent(JSON.stringify(event), index++);
  };
  const runClient = async (_: unknown, client: number) => {
    for (let request = await nextRequest(client); request;) {
      request = await nextRequest(client, JSON.stringify(await execute(request).catch(String)));
    }
  };
  watch().catch((error) => reportEvent(JSON.stringify(String(error))));
  await Promise.all(Array.from({ length: numClients }, runClient));
}

async function startTab(browser: Browser, run: Run) {
  const page = await newTab(browser, `http://127.0.0.1:${inject("ports").built}`);
  const watch = { from: run.watches.at(-1)?.events.at(-1)?.modRevision ?? 2, events: [] as WatchEvent[] };
  const tab = run.watches.push(watch);
  const pending = new Map<number, Operation>();
  await page.exposeFunction("nextRequest", (client: number, outcome?: string) => {
    const last = pending.get(client);
    if (last && outcome) run.return(last, JSON.parse(outcome));
    if (run.isStopping) return null;
    const request = run.newRequest();
    pending.set(client, run.call(`${tab}.${client}`, request));
    return request;
  });
  const reported: WatchEvent[] = [];
  await page.exposeFunction("reportEvent", (json: string, index: number) => {
    const event: WatchEvent | string = JSON.parse(json);
    if (typeof event === "string") return run.emit("error", new Error(`a watch has failed: ${event}`));
    reported[index] = event;
    for (let next = reported[watch.events.length]; next; next = reported[watch.events.length])
      watch.events.push(next);
    run.modRevisions.set(event.key, Math.max(event.modRevision, run.modRevisions.get(event.key) ?? 0));
    return run.emit("progress");
  });
  await openStore(page, "kills", { history: 1e9 });
  const stopped = page.evaluate(work, CLIENTS_PER_TAB, watch.from).catch(() => {}); // it fails when the tab is killed
  return { page, watch, stopped };
}

const WAYS_TO_DIE: ((page: Page) => Promise<unknown>)[] = [
  crash,
  (page) => page.close(),
  crash,
  (page) => page.goto("about:blank").then(() => page.close()),
];

/** Returns an operation as a line for `castaway check`. */
function formatOperation({ request: r, outcome, ...operation }: Operation): string {
  const put = r.kind !== "get" && { put: { key: r.key, value: r.value } };
  const compare = r.kind === "cas" && [{ key: r.key, target: "mod", operator: "=", number: r.modRevision }];

  const request = compare ? { txn: { compare, success: [put] } } : put || { range: { key: r.key } };
  if (typeof outcome !== "object") {
    return JSON.stringify({
      type: "operation",
      client: operation.client,
      call: operation.call,
      request,
      outcome: "unknown",
    });
  }
  return JSON.stringify({
    type: "operation",
    ...operation,
    request,
    outcome: "answered",
    response: toResponse(outcome),
  });
}

function toResponse(result: Exclude<Outcome, string>): object {
  const { revision } = result;
  if (result.type === "put") return { revision };
  if (result.type === "txn")
    return { revision, succeeded: result.succeeded, responses: result.responses.map(() => ({ revision })) };
  const toPair = ({ key, value, version, createRevision, modRevision }: KeyValue) => {
    return { key, value, version, create_revision: createRevision, mod_revision: modRevision };
  };
  return { revision, count: result.count, kvs: result.kvs.map(toPair) };
}

function check(operations: Operation[], name: string): string {
  const file = path.join(repository, "bin", name);
  writeFileSync(file, operations.map((operation) => `${formatOperation(operation)}\n`).join(""));
  const { stdout, stderr } = spawnSync(castawayPath, ["check", "--json", file], {
    encoding: "utf8",
    timeout: stepTimeout,
  });
  return stdout + stderr;
}

/** Returns the revision that an operation is known to have created. */
function acknowledgedRevision({ outcome }: Operation): number | undefined {
  if (typeof outcome !== "object") return undefined;
  return outcome.type === "put" || (outcome.type === "txn" && outcome.succeeded)
    ? outcome.revision
    : undefined;
}

test(`${KILLS} kills of the owner lose nothing`, { timeout: 600_000 + KILLS * 60_000 }, async () => {
  const browser = await launch();
  onTestFinished(() => browser.close());
  const run = new Run();
  const tabs = [await startTab(browser, run), await startTab(browser, run)];
  for (let kill = 0; kill < KILLS; kill++) {
    tabs.push(await startTab(browser, run));
    const target = run.operations.length + 100;
    await run.until(() => run.operations.length >= target);
    const owners = await Promise.all(tabs.map((tab) => ownsStore(tab.page, "kills")));
    expect(owners.filter(Boolean)).toHaveLength(1);
    const [owner] = tabs.splice(owners.indexOf(true), 1);
    if (owner) await WAYS_TO_DIE[kill % WAYS_TO_DIE.length]?.(owner.page);
  }
  run.isStopping = true;
  await Promise.all(tabs.map((tab) => tab.stopped));

  // Read the whole history from the last owner, and wait for the watches that are left.
  const reader = await newTab(browser, `http://127.0.0.1:${inject("ports").built}`);
  await openStore(reader, "kills", { history: 1e9 });
  const stored = await reader.evaluate(async () => {
    const { revision } = await db.status();
    const values = ["", ""];
    for await (const event of db.watch({ prefix: "" }, { from: 2 }))
      if (values.push(event.value) > revision) break;
    return values;
  });
  await run.until(() => tabs.every((tab) => tab.watch.events.at(-1)?.modRevision === stored.length - 1));

  const writes = run.operations.filter(acknowledgedRevision);
  const lost = writes.filter(
    (w) => w.request.kind === "get" || stored[acknowledgedRevision(w) ?? 0] !== w.request.value,
  );
  expect(lost).toEqual([]);
  expect(new Set(stored.slice(2)).size, "no write is applied twice").toBe(stored.length - 2);
  for (const { from, events } of run.watches) {
    expect(events.map((e) => [e.modRevision, e.value])).toEqual(
      events.map((_, i) => [from + i, stored[from + i]]),
    );
  }
  const failed = run.operations.filter((operation) => typeof operation.outcome === "string");
  expect(
    failed.filter((f) => f.request.kind === "get" || !/^OutcomeUnknownError/.test(`${f.outcome}`)),
  ).toEqual([]);
  expect(check(run.operations, "tabs.jsonl")).toContain('"result":"linearizable"');

  // The checker must notice if an acknowledged write was not the one that took effect.
  const isRead = (value: string) =>
    run.operations.some(
      ({ outcome: o }) => typeof o === "object" && o.type === "get" && o.kvs[0]?.value === value,
    );
  const victim = writes.find((write) => write.request.kind !== "get" && isRead(write.request.value));
  const forged = run.operations.map((o) =>
    o === victim ? { ...o, request: { ...o.request, value: "other" } } : o,
  );
  expect(check(forged, "tabs-forged.jsonl")).toContain('"result":"violation"');

  const applied = failed.filter((f) => f.request.kind !== "get" && stored.includes(f.request.value));
  console.log(
    `${KILLS} kills, ${run.operations.length} operations, ${writes.length} acknowledged writes; ` +
      `${failed.length} writes failed with an unknown outcome, of which ${applied.length} took effect`,
  );
});

test.runIf(!isFirefox)("acknowledged writes survive kill -9 of the whole browser", async () => {
  const userDataDir = mkdtempSync(path.join(tmpdir(), "castaway-profile-"));
  onTestFinished(() => rmSync(userDataDir, { recursive: true, maxRetries: 10 }));
  const counts = [];
  for (let start = 0; start < 2; start++) {
    const browser = await launch({ userDataDir });
    const page = await newTab(browser, `http://127.0.0.1:${inject("ports").built}`);
    await openStore(page, "data");
    const putAndCount = async (prefix: number) => {
      await Promise.all(Array.from({ length: 100 }, (_, i) => db.put(`${prefix}/${i}`, "v")));
      return (await db.list()).count;
    };
    counts.push(await page.evaluate(putAndCount, start));
    const leader = browser.process();
    if (!leader?.pid) throw new Error("the browser has no process");
    process.kill(-leader.pid, "SIGKILL");
    await once(leader, "exit");
  }
  expect(counts).toEqual([100, 200]);
});
