// Compares the packed package with sqlite-wasm and IndexedDB in Chromium, and prints the figures of
// docs/reference/performance.md.
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { brotliCompressSync } from "node:zlib";
import type { Browser, CDPSession } from "puppeteer-core";
import { launch } from "../test/browser/browser.ts";
import { Project } from "../test/browser/project.ts";

declare global {
  var firstPut: (store: string) => Promise<number>;
  var runWorkload: (operation: string, concurrency: number, count: number) => Promise<number>;
}

const SQLITE = "@sqlite.org/sqlite-wasm@3.55.0-build1";
const STORES = ["castaway", "sqlite-wasm", "IndexedDB"] as const;
type StoreName = (typeof STORES)[number];

// The first one creates the keys that the others read.
// `maxRatio` is the target for our time divided by sqlite-wasm's.
const WORKLOADS = [
  { name: "puts, 64 at a time", operation: "put", concurrency: 64, count: 6400, maxRatio: 1.2 },
  { name: "gets, 64 at a time", operation: "get", concurrency: 64, count: 9600, maxRatio: 1 },
  { name: "puts, one at a time", operation: "put", concurrency: 1, count: 2000, maxRatio: 1.2 },
  { name: "gets, one at a time", operation: "get", concurrency: 1, count: 4000, maxRatio: 1 },
  { name: "CAS, one at a time", operation: "cas", concurrency: 1, count: 1500, maxRatio: 1.2 },
];

const FIRST_PUT = "first put";
const MAX_FIRST_PUT_RATIO = 1.25;
const MAX_MODULE_BYTES = 897_000;

interface Sample {
  store: StoreName;
  workload: string;
  /** Milliseconds for the first put, and otherwise microseconds per operation. */
  cpu: number;
  elapsed: number;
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

/** Runs all workloads on one store. A new origin has neither files nor compiled code. */
async function measureStore(
  browser: Browser,
  meter: CpuMeter,
  url: string,
  store: StoreName,
): Promise<Sample[]> {
  const page = await browser.newPage();
  await page.goto(url);
  await meter.settle();
  const first = await meter.measure(() => page.evaluate((store) => firstPut(store), store));
  const samples: Sample[] = [{ store, workload: FIRST_PUT, ...first }];
  const run = ({ operation, concurrency }: (typeof WORKLOADS)[number], count: number) =>
    page.evaluate((...args) => runWorkload(...args), operation, concurrency, count);
  for (const workload of WORKLOADS) await run(workload, workload.count / 2); // for the JIT compilers
  for (const workload of WORKLOADS) {
    await meter.settle();
    const { cpu, elapsed } = await meter.measure(() => run(workload, workload.count));
    const scale = 1000 / workload.count;
    samples.push({ store, workload: workload.name, cpu: cpu * scale, elapsed: elapsed * scale });
  }
  await page.close();
  return samples;
}

type Metric = "cpu" | "elapsed";

function summarize(samples: Sample[], store: StoreName, workload: string, metric: Metric) {
  const values = samples.filter((s) => s.store === store && s.workload === workload).map((s) => s[metric]);
  values.sort((a, b) => a - b);
  const at = (index: number) => values.at(index) ?? NaN;
  const median = (at(Math.floor((values.length - 1) / 2)) + at(Math.floor(values.length / 2))) / 2;
  return { median, min: at(0), max: at(-1) };
}

const format = (n: number) => Math.round(n).toLocaleString("en");

function formatTable(header: readonly string[], rows: string[][]): string {
  const line = (cells: readonly string[]) => `| ${cells.join(" | ")} |`;
  return [line(header), `|${"---|".repeat(header.length)}`, ...rows.map(line), ""].join("\n");
}

function formatMetric(samples: Sample[], title: string, metric: Metric): string {
  const rows = [FIRST_PUT, ...WORKLOADS.map((w) => w.name)].map((workload) => [
    `${workload}, ${workload === FIRST_PUT ? "ms" : "µs"}`,
    ...STORES.map((store) => {
      const { median, min, max } = summarize(samples, store, workload, metric);
      return `${format(median)} (${format(min)}–${format(max)})`;
    }),
  ]);
  return formatTable([title, ...STORES], rows);
}

function formatTargets(samples: Sample[], moduleBytes: number): string {
  const verdict = (isMet: boolean) => (isMet ? "met" : "**missed**");
  const targets = [{ name: FIRST_PUT, maxRatio: MAX_FIRST_PUT_RATIO }, ...WORKLOADS];
  const rows = targets.map(({ name, maxRatio }) => {
    const median = (store: StoreName) => summarize(samples, store, name, "elapsed").median;
    const ratio = median("castaway") / median("sqlite-wasm");
    const title = `${name}: elapsed time relative to sqlite-wasm`;
    return [title, String(maxRatio), ratio.toFixed(2), verdict(ratio <= maxRatio)];
  });
  const size = [
    "node.wasm with brotli 11, bytes",
    format(MAX_MODULE_BYTES),
    format(moduleBytes),
    verdict(moduleBytes <= MAX_MODULE_BYTES),
  ];
  return formatTable(["target", "at most", "measured", ""], [size, ...rows]);
}

/** Returns the size with brotli 11 of a module in the built project. */
function compressedSize(project: Project, prefix: string): number {
  const assets = path.join(project.root, "dist/assets");
  const name = readdirSync(assets).find((name) => name.startsWith(prefix) && name.endsWith(".wasm"));
  return brotliCompressSync(readFileSync(path.join(assets, name ?? prefix))).length;
}

async function main(rounds: number): Promise<void> {
  const project = new Project(new URL("app", import.meta.url), [SQLITE]);
  await project.build();
  const [site, browser] = [await project.preview(), await launch({ protocolTimeout: 24 * 3_600_000 })];
  try {
    const meter = new CpuMeter(await browser.target().createCDPSession());
    const samples: Sample[] = [];
    for (let round = 0; round < rounds; round++) {
      console.error(`round ${round + 1} of ${rounds}`);
      // The stores take turns at being first. Each name under localhost is a site of its own.
      for (const [i] of STORES.entries()) {
        const store = STORES[(round + i) % STORES.length] as StoreName;
        samples.push(
          ...(await measureStore(browser, meter, `http://run-${round}-${i}.localhost:${site.port}`, store)),
        );
      }
    }
    console.log(
      `${await browser.version()}, ${SQLITE}; medians of ${rounds} rounds, with minimum and maximum.\n`,
    );
    console.log(formatMetric(samples, "CPU time", "cpu"));
    console.log(formatMetric(samples, "elapsed time", "elapsed"));
    console.log(formatTargets(samples, compressedSize(project, "node-")));
    console.log(`sqlite3.wasm has ${format(compressedSize(project, "sqlite3-"))} bytes with brotli 11.`);
  } finally {
    await Promise.all([browser.close(), site.close()]);
    project.remove();
  }
}

await main(Number(process.argv[2]));
