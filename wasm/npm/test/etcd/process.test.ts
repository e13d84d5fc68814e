import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setInterval as every, scheduler, setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Etcd3 } from "etcd3";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  type ClientOptions,
  type Cluster,
  type RunOptions,
  run,
  SeedError,
  startCluster,
} from "../../src/test/index.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "process-test-"));
  vi.stubEnv("CASTAWAY_REPORT_DIR", directory);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

const once: RunOptions = { seeds: 1, randomFaults: false };

/** Returns options that leave only one kind of fault. */
function only(kind: string, seeds: number): RunOptions {
  const kinds =
    `partition crash pause slow-disk transfer quorum-loss disconnect client-partition lease-outage compaction
    token-expiry startup-outage lost-response lost-request slow-response late-write watch-gap watch-lag program-crash
    program-pause silent-member isolated-member dead-connection broken-stream`.split(/\s+/);
  return { seeds, with: [kind], without: kinds.filter((other) => other !== kind) };
}

async function failure(test: (cluster: Cluster) => unknown, options?: RunOptions): Promise<SeedError> {
  const error = await run(test, options).catch((error) => error);
  if (error instanceof SeedError) return error;
  throw new Error("expected a SeedError", { cause: error });
}

/** Claims and finishes jobs. Without a lease, the claim of a worker that has crashed blocks its job forever. */
async function work(options: ClientOptions, hasLease: boolean): Promise<never> {
  const etcd = new Etcd3(options);
  const name = `${Math.random()}`;
  for (; ; await sleep(1000)) {
    try {
      for (const job of await etcd.getAll().prefix("jobs/").keys()) {
        const claim = etcd.put(`claims/${job}`).value(name);
        if (hasLease) claim.lease(await etcd.lease(5, { autoKeepAlive: false }).grant());
        await etcd.if(`claims/${job}`, "Create", "==", 0).then(claim).commit();
        await etcd.if(`claims/${job}`, "Value", "==", name).then(etcd.delete().key(job)).commit();
      }
    } catch {} // the next round tries again
  }
}

function queue(hasLease: boolean, start = (cluster: Cluster) => cluster.process((o) => work(o, hasLease))) {
  return async (cluster: Cluster) => {
    const admin = new Etcd3(cluster.reliableOptions());
    void start(cluster);
    void start(cluster);
    for (let i = 0; i < 8; i++, await sleep(1000)) await admin.put(`jobs/${i}`).value("");
    await cluster.eventually(60_000, async () => {
      expect(await admin.getAll().prefix("jobs/").keys(), "jobs left").toEqual([]);
    });
  };
}

test("a queue whose claims have no lease fails because of a crash, and the seed reproduces that", async () => {
  const error = await failure(queue(false), only("program-crash", 5));
  expect(error.message).toMatch(/jobs left.*program-crash: c\d+: .*its process crashes/s);

  const [, seed, faults] = /CASTAWAY_SEED=(\d+) CASTAWAY_FAULTS=(\S+)$/.exec(error.message) ?? [];
  vi.stubEnv("CASTAWAY_SEED", seed);
  vi.stubEnv("CASTAWAY_FAULTS", faults);
  const again = await failure(queue(false), only("program-crash", 5));
  expect(readFileSync(`${again.scenarioFile}`, "utf8")).toBe(readFileSync(`${error.scenarioFile}`, "utf8"));
});

test("a queue with leases passes, and each seed has the same hash when it runs again", async () => {
  const { summary, hashes } = await run(queue(true), { seeds: 8 });
  expect(summary).toMatch(/^8 random runs passed.*\nRuns in which the program crashed: [4-8]/s);
  vi.stubEnv("CASTAWAY_FIRST_SEED", "4");
  expect([...(await run(queue(true), { seeds: 4 })).hashes]).toEqual([...hashes].slice(4));
});

test("the summary says if program crashes weren't tested, and why", async () => {
  const outside = queue(false, (cluster) => work(cluster.options(), false));
  expect((await run(outside, { seeds: 1 })).summary).toMatch(/crashes weren't tested.*cluster\.process/);
  const { summary } = await run(queue(false), { seeds: 1, without: ["program-crash"] });
  expect(summary).toContain("crashes weren't tested because no run had a program-crash fault");
});

test("a crashed instance does nothing more, and its lease expires", async () => {
  const program = async (cluster: Cluster) => {
    const admin = new Etcd3(cluster.reliableOptions());
    const wakeUps: (() => void)[] = [];
    const lastActs: Map<string, number>[] = [];
    const starts: number[] = [];

    void cluster.process(async (options) => {
      const id = starts.push(Date.now()) - 1;
      const acts = new Map<string, number>();
      lastActs.push(acts);
      const act = (what: string) => () => void acts.set(what, Date.now());
      const repeat = async (what: string, wait: () => PromiseLike<unknown>) => {
        for (;;) await wait().then(act(what), act(`an error of ${what}`));
      };
      const [etcd, second] = [new Etcd3(options), new Etcd3(cluster.options())];
      const reliable = new Etcd3(cluster.reliableOptions());

      void new Promise<void>((resolve) => wakeUps.push(resolve)).then(() => {
        const late = [new Etcd3(options), new Etcd3(cluster.options()), new Etcd3(cluster.reliableOptions())];
        for (const client of [etcd, second, reliable, admin, ...late])
          client.put(`woken/${id}`).value("").then(act("a late put"), act("a late error"));
        setTimeout(act("a late timer"), 1);
      });

      setInterval(act("an interval"), 300);
      void repeat("a sleep", () => sleep(300));
      void repeat("the scheduler", () => scheduler.wait(300));
      void repeat("a promisified timer", () => promisify(setTimeout)(300));
      void repeat(
        "a signal",
        () => new Promise((r) => AbortSignal.timeout(300).addEventListener("abort", r)),
      );
      void repeat("a put", () => sleep(700).then(() => second.put("tick").value(id)));
      void repeat("a deadline", () =>
        sleep(700).then(() => etcd.get("a").options({ deadline: Date.now() + 50 })),
      );
      void repeat("a borrowed client", () => sleep(700).then(() => admin.get("a")));
      for (const client of [etcd, reliable]) {
        const lease = client.lease(3);
        lease.on("lost", act("a lost lease")).on("keepaliveSucceeded", act("a keep-alive"));
        await lease.put(`alive/${id}/${client === etcd}`).value("");
        const watcher = await client.watch().key("tick").create();
        watcher
          .on("put", act("a watch"))
          .on("disconnected", act("a broken watch"))
          .on("error", act("an error"));
      }
      try {
        for await (const _ of every(300)) act("an iterator")();
      } finally {
        act("finally")();
      }
    });

    await cluster.waitForFaults();
    await sleep(1000);
    const latest = starts.length - 1;
    for (const wakeUp of wakeUps.slice(0, latest)) wakeUp();
    await sleep(10_000);

    expect(await admin.getAll().prefix("woken/").keys()).toEqual([]);
    expect(await admin.getAll().prefix("alive/").keys()).toEqual([
      `alive/${latest}/false`,
      `alive/${latest}/true`,
    ]);
    expect(lastActs[latest]?.size).toBe(11);
    for (const [id, acts] of lastActs.slice(0, latest).entries()) {
      // The shortest downtime is 100 ms, and an instance that lives on would also have acts that the latest lacks.
      const isLate = ([what, time]: [string, number]) =>
        time > Number(starts[id + 1]) - 100 || !lastActs[latest]?.has(what);
      expect([...acts].filter(isLate)).toEqual([]);
    }
  };
  expect((await run(program, only("program-crash", 4))).summary).toMatch(/the program crashed: [34]/);
});

test("a crash can fall on either side of a write, and the promise waits for an instance that finishes", async () => {
  const counts = new Set<string>();
  const program = async (cluster: Cluster) => {
    let starts = 0;
    const result = await cluster.process(async (options) => {
      starts++;
      await new Etcd3(options).put("a").value("");
      return starts;
    });
    expect(result).toBe(starts);
    const { kvs } = await new Etcd3(cluster.reliableOptions()).get("a").exec();
    counts.add(`${starts} starts, ${kvs[0]?.version} writes`);
  };
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {}); // some seeds end before their first fault
  await run(program, only("program-crash", 24)).finally(() => warn.mockRestore());
  expect([...counts]).toEqual(expect.arrayContaining(["2 starts, 1 writes", "2 starts, 2 writes"]));
});

test("a service whose function has returned can still crash, and an error of its restart fails the seed", async () => {
  const program = async (cluster: Cluster) => {
    let starts = 0;
    await cluster.process((options) => {
      if (++starts > 1) throw new Error("can't restart");
      const etcd = new Etcd3(options);
      setInterval(() => etcd.put("a").value("").exec(), 1000);
    });
    await cluster.waitForFaults();
  };
  expect((await failure(program, only("program-crash", 5))).message).toContain("Error: can't restart");
});

test("a function that throws ends its process without a restart", async () => {
  const error = new Error("exit");
  await run(async (cluster) => {
    const main = vi.fn(async (options: ClientOptions) => {
      await new Etcd3(options).lease(3).put("alive").value("");
      throw error;
    });
    await expect(cluster.process(main)).rejects.toBe(error);
    await sleep(10_000);
    expect(await new Etcd3(cluster.options()).get("alive")).toBe(null);
    expect(main).toHaveBeenCalledOnce();
  }, once);

  const unawaited = (cluster: Cluster) => {
    void cluster.process(() => Promise.reject(error));
    return sleep(1000);
  };
  expect((await failure(unawaited, once)).cause).toBe(error);
});

test("a pause finds a leader that writes without a fence", async () => {
  const program = (isFenced: boolean) => async (cluster: Cluster) => {
    const lead = async (options: ClientOptions) => {
      const etcd = new Etcd3(options);
      for (; ; await sleep(1000)) {
        const claim = etcd.put("leader").lease(await etcd.lease(5, { autoKeepAlive: false }).grant());
        const { succeeded, header } = await etcd.if("leader", "Create", "==", 0).then(claim).commit();
        if (!succeeded) continue;
        const write = etcd.put("term").value(header.revision);
        await (isFenced ? etcd.if("leader", "Create", "==", header.revision).then(write).commit() : write);
      }
    };
    const supervise = async () => {
      for (; ; await sleep(1000)) await cluster.process(lead).catch(String);
    };

    let term = 0;
    const watcher = await new Etcd3(cluster.reliableOptions()).watch().key("term").create();
    watcher.on("put", ({ value }) => {
      expect(Number(value), "the term").toBeGreaterThanOrEqual(term);
      term = Number(value);
    });
    void supervise();
    void supervise();
    await cluster.waitForFaults();
    expect(term).toBeGreaterThan(0);
  };
  const error = await failure(program(false), only("program-pause", 20));
  expect(error.message).toMatch(/the term.*program-pause: /s);
  vi.stubEnv("CASTAWAY_SEED", `${error.seed}`);
  await run(program(true), only("program-pause", 1));
});

test("a client that a real process couldn't have is a mistake, not a pass or a failure", async () => {
  const outside = (cluster: Cluster) => {
    const options = cluster.options();
    return cluster.process(() => new Etcd3(options).get("a"));
  };
  await expect(run(outside, once)).rejects.toThrow(
    /^castaway.test: a process uses c1, whose options come from/,
  );

  const reused = async (cluster: Cluster) => {
    let etcd: Etcd3 | undefined;
    void cluster.process(async (options) => {
      etcd ??= new Etcd3(options);
      for (; ; await sleep(1000)) await etcd.put("a").value("");
    });
    await cluster.waitForFaults();
  };
  await expect(run(reused, only("program-crash", 5))).rejects.toThrow(
    /^castaway.test: .*of a crashed process/,
  );

  const nested = (cluster: Cluster) => cluster.process(() => cluster.process(() => {}));
  await expect(run(nested, once)).rejects.toThrow(/^castaway.test: .*inside a process/);

  const started = (cluster: Cluster) => cluster.process(Promise.resolve() as never);
  await expect(run(started, once)).rejects.toThrow(/^castaway.test: .*needs a function/);

  const cluster = await startCluster({ members: 1 });
  await expect(cluster.process(() => {}).finally(() => cluster.close())).rejects.toThrow("inside run");
});

test("each failure gets its own HTML report in the chosen directory, in which the test's text stays text", async () => {
  const chosen = join(directory, "Ann's reports/new");
  vi.stubEnv("CASTAWAY_REPORT_DIR", chosen);
  async function putMarkup(cluster: Cluster) {
    await new Etcd3(cluster.options()).put("<i>key").value("");
    throw new Error("\x1b[31m<script>\x1b[39m");
  }

  const { message, reportFile = "", scenarioFile = "" } = await failure(putMarkup, once);
  expect([reportFile, scenarioFile].map((file) => dirname(dirname(file)))).toEqual([chosen, chosen]);
  expect(message).toContain(`HTML report: ${reportFile}\n`);
  expect(message).toContain(`castaway run '${scenarioFile.replace("'", "'\\''")}'\n`);
  const page = readFileSync(reportFile, "utf8");
  expect(page).toContain("<h1>process.test.ts: putMarkup</h1>");
  expect(page).toMatch(/Error: &lt;script&gt;.*lab\.html#.*&lt;i&gt;key.*CASTAWAY_SEED=0 /s);
  expect(page).not.toMatch(/<script|<i>key/);
  expect((await failure(putMarkup, once)).reportFile).not.toBe(reportFile);

  writeFileSync(join(directory, "file"), "");
  vi.stubEnv("CASTAWAY_REPORT_DIR", join(directory, "file"));
  const unsaved = await failure(putMarkup, once);
  expect(unsaved.message).toMatch(/Error: <script>.*can't be saved: .*\nTo reproduce/s);
  expect(unsaved.reportFile).toBe(undefined);
});
