// Compares the packed package with sqlite-wasm and IndexedDB in Chromium, and prints the figures of
// docs/reference/performance.md.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { brotliCompressSync } from "node:zlib";
import type { Browser, CDPSession, Page } from "puppeteer-core";
import { launch } from "../test/browser/browser.ts";
import { Project } from "../test/browser/project.ts";
import { type fill, type run, WORKLOADS } from "./app/workloads.js";

declare global {
  /** See app/main.js. */
  var bench: {
    start(store: string, operation: string): Promise<number>;
    run: typeof run;
    fill: typeof fill;
    stall(step: string, keys: number, valueBytes: number): Promise<number>;
  };
}

const SQLITE = "@sqlite.org/sqlite-wasm@3.55.0-build1";
/** Another tab has opened this store first. sqlite-wasm can't share one. */
const SECOND_TAB = "castaway, second tab";
const STORES = ["castaway", SECOND_TAB, "sqlite-wasm", "IndexedDB"];

const FIRST_PUT = { name: "first put", maxRatio: 0.9 };
const REOPEN = "reopening 20 MB";
const MAX_DOWNLOAD_BYTES = 600_000;

/** Stores near the limits for a node in the page, and of 20 MB. */
const STALL_STORES = [
  { keys: 1700, valueBytes: 100 },
  { keys: 15_000, valueBytes: 1 },
  { keys: 10_000, valueBytes: 2000 },
  { keys: 150_000, valueBytes: 100 },
];
const STALL_STEPS = ["fill", "list", "export", "snapshot", "open"];

/** The values of each figure by round, under a key of the form "row/column/metric". */
class Samples {
  readonly #values = new Map<string, number[]>();

  add(row: string, column: string, metrics: Record<string, number>, scale = 1): void {
    for (const [metric, value] of Object.entries(metrics))
      this.#values.set(`${row}/${column}/${metric}`, [...this.get(row, column, metric), value * scale]);
  }

  get(row: string, column: string, metric: string): number[] {
    return this.#values.get(`${row}/${column}/${metric}`) ?? [];
  }
}

/** Measures the CPU time of all of the browser's processes. */
class CpuMeter {
  readonly #session: CDPSession;

  constructor(session: CDPSession) {
    this.#session = session;
  }

  /** Returns the milliseconds of CPU time that were used during `run`, and what it has returned. */
  async measure(run: () => Promise<number>): Promise<{ cpu: number; elapsed: number }> {
    const before = await this.#read();
    const elapsed = await run();
    let cpu = 0;
    for (const [id, time] of await this.#read()) cpu += time - (before.get(id) ?? 0);
    return { cpu, elapsed };
  }

  /** Waits until the browser has finished what a new tab or an earlier workload has left to do. */
  async settle(): Promise<void> {
    for (let i = 0; i < 30 && (await this.measure(() => sleep(100, 0))).cpu > 15; i++);
  }

  async #read(): Promise<Map<number, number>> {
    const { processInfo } = await this.#session.send("SystemInfo.getProcessInfo");
    return new Map(processInfo.map(({ id, cpuTime }) => [id, 1000 * cpuTime]));
  }
}

/** Opens tabs at one origin. A new origin has neither files nor compiled code. */
class Visit {
  readonly meter: CpuMeter;
  readonly #browser: Browser;
  readonly #url: string;
  readonly #tabs: Page[] = [];

  constructor(browser: Browser, meter: CpuMeter, url: string) {
    this.#browser = browser;
    this.meter = meter;
    this.#url = url;
  }

  async newTab(): Promise<Page> {
    const page = await this.#browser.newPage();
    this.#tabs.push(page);
    await page.goto(this.#url);
    await this.meter.settle();
    return page;
  }

  async closeTabs(): Promise<void> {
    for (const page of this.#tabs.splice(0)) await page.close();
  }
}

/** Runs all workloads on one store. Starts are measured in milliseconds, and operations in microseconds. */
async function measureStore(visit: Visit, store: string, samples: Samples): Promise<void> {
  const { meter } = visit;
  const start = (page: Page, operation: string) =>
    page.evaluate((...args) => bench.start(...args), store === SECOND_TAB ? "castaway" : store, operation);
  const measureStart = async (row: string, operation: string) => {
    if (store === SECOND_TAB) await start(await visit.newTab(), operation);
    const page = await visit.newTab();
    samples.add(row, store, await meter.measure(() => start(page, operation)));
    return page;
  };

  const page = await measureStart(FIRST_PUT.name, "put");
  // This is for the JIT compilers.
  for (const w of WORKLOADS) await page.evaluate((w) => bench.run(w), { ...w, count: w.count / 2 });
  for (const w of WORKLOADS) {
    await meter.settle();
    samples.add(
      w.name,
      store,
      await meter.measure(() => page.evaluate((w) => bench.run(w), w)),
      1000 / w.count,
    );
  }

  await page.evaluate(() => bench.fill());
  await visit.closeTabs();
  await measureStart(REOPEN, "get");
  await visit.closeTabs();
}

type StallStore = (typeof STALL_STORES)[number];

const stallRow = ({ keys, valueBytes }: StallStore) => `${format(keys)} values of ${format(valueBytes, 0)} B`;

async function measureStalls(visit: Visit, store: StallStore, samples: Samples): Promise<void> {
  const stall = (page: Page, step: string) =>
    page.evaluate((...args) => bench.stall(...args), step, store.keys, store.valueBytes);
  let page = await visit.newTab();
  await stall(page, "open");
  for (const step of STALL_STEPS) {
    if (step === "open") page = await visit.closeTabs().then(() => visit.newTab());
    samples.add(stallRow(store), step, { stall: await stall(page, step) });
  }
  await visit.closeTabs();
}

function median(values: number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return ((sorted[(sorted.length - 1) >> 1] ?? NaN) + (sorted[sorted.length >> 1] ?? NaN)) / 2;
}

const format = (n: number, digits = n < 10 ? 1 : 0) =>
  n.toLocaleString("en", { minimumFractionDigits: digits, maximumFractionDigits: digits });

function formatSpread(values: number[], digits?: number): string {
  const [min, max] = [Math.min(...values), Math.max(...values)];
  return `${format(median(values), digits)} (${format(min, digits)}–${format(max, digits)})`;
}

function formatTable(header: readonly string[], rows: string[][]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  return [line(header), `|${"---|".repeat(header.length)}`, ...rows.map(line), ""].join("\n");
}

function formatMetric(samples: Samples, title: string, metric: string): string {
  const row = (name: string, unit: string) => [
    `${name}, ${unit}`,
    ...STORES.map((store) => formatSpread(samples.get(name, store, metric))),
  ];
  const rows = [row(FIRST_PUT.name, "ms"), ...WORKLOADS.map((w) => row(w.name, "µs")), row(REOPEN, "ms")];
  return formatTable([title, ...STORES], rows);
}

function formatTargets(samples: Samples, downloadBytes: number): string {
  const verdict = (isMet: boolean) => (isMet ? "met" : "**missed**");
  const rows = [FIRST_PUT, ...WORKLOADS].map(({ name, maxRatio }) => {
    const theirs = samples.get(name, "sqlite-wasm", "elapsed");
    const ratios = samples.get(name, "castaway", "elapsed").map((ours, i) => ours / (theirs[i] ?? NaN));
    const title = `${name}: elapsed time relative to sqlite-wasm in the same round`;
    return [title, String(maxRatio), formatSpread(ratios, 2), verdict(median(ratios) <= maxRatio)];
  });
  const size = [
    "module and JavaScript with brotli 11, bytes",
    format(MAX_DOWNLOAD_BYTES),
    format(downloadBytes),
    verdict(downloadBytes <= MAX_DOWNLOAD_BYTES),
  ];
  return formatTable(["target", "at most", "measured", ""], [size, ...rows]);
}

function formatStalls(samples: Samples): string {
  const rows = STALL_STORES.map(stallRow).map((row) => [
    row,
    ...STALL_STEPS.map((step) => formatSpread(samples.get(row, step, "stall"))),
  ]);
  return formatTable(["longest stall of the page, ms", ...STALL_STEPS], rows);
}

/** Returns the size with brotli 11 of the built project's files whose names match. */
function compressedSize(project: Project, pattern: RegExp): number {
  const assets = path.join(project.root, "dist/assets");
  const names = readdirSync(assets).filter((name) => pattern.test(name));
  return names.reduce(
    (sum, name) => sum + brotliCompressSync(readFileSync(path.join(assets, name))).length,
    0,
  );
}

async function main(rounds: number): Promise<void> {
  const project = new Project(new URL("app", import.meta.url), [SQLITE]);
  await project.build();
  const [site, browser] = [await project.preview(), await launch({ protocolTimeout: 24 * 3_600_000 })];
  try {
    const meter = new CpuMeter(await browser.target().createCDPSession());
    const samples = new Samples();
    let numVisits = 0;
    // Each name under localhost is a site of its own.
    const newVisit = () => new Visit(browser, meter, `http://run-${numVisits++}.localhost:${site.port}`);
    for (let round = 0; round < rounds; round++) {
      console.error(`round ${round + 1} of ${rounds}`);
      const first = round % STORES.length; // the stores take turns at being first
      for (const store of [...STORES.slice(first), ...STORES.slice(0, first)])
        await measureStore(newVisit(), store, samples);
      for (const store of STALL_STORES) await measureStalls(newVisit(), store, samples);
    }

    console.log(
      `${await browser.version()}, ${SQLITE}; medians of ${rounds} rounds, with minimum and maximum.\n`,
    );
    console.log(formatMetric(samples, "CPU time", "cpu"));
    console.log(formatMetric(samples, "elapsed time", "elapsed"));
    console.log(formatStalls(samples));
    console.log(formatTargets(samples, compressedSize(project, /^(node|castaway|browser|worker)-/)));
    const sqliteBytes = compressedSize(project, /^(sqlite-.*\.js|sqlite3-.*\.wasm)$/);
    console.log(`sqlite-wasm's module and JavaScript have ${format(sqliteBytes)} bytes with brotli 11.`);
  } finally {
    await Promise.all([browser.close(), site.close()]);
    project.remove();
  }
}

await main(Number(process.argv[2]));
