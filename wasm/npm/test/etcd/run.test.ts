import { deepStrictEqual } from "node:assert";
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { execFile } from "node:child_process";
import { lookup } from "node:dns";
import { createRequire } from "node:module";
import { performance as importedPerformance } from "node:perf_hooks";
import { scheduler, setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Etcd3, EtcdLeaseInvalidError, EtcdLockFailedError } from "etcd3";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type Cluster, type RunOptions, run, SeedError } from "../../src/test/index.ts";

const globals = () => [
  ...[
    setTimeout,
    setInterval,
    setImmediate,
    sleep,
    scheduler.wait,
    Date,
    Date.now,
    performance,
    performance.now,
    process.hrtime,
  ],
  ...[process.hrtime.bigint, process.uptime, importedPerformance.now, importedPerformance.timeOrigin],
  ...[Temporal.Now, Intl.DateTimeFormat.prototype].map(Object.getOwnPropertyDescriptors),
  ...[Math.random, AbortSignal.timeout, ...process.listeners("unhandledRejection")],
  ...process.listeners("uncaughtException"),
];

beforeEach(() => {
  const before = globals();
  return () => expect(globals()).toEqual(before);
});

afterEach(() => void vi.unstubAllEnvs());

const once: RunOptions = { seeds: 1, randomFaults: false };

async function failure(test: (cluster: Cluster) => unknown, options = once): Promise<SeedError> {
  const error = await run(test, options).catch((error) => error);
  if (error instanceof SeedError) return error;
  throw new Error("expected a SeedError", { cause: error });
}

test("a caller may change the options as soon as run returns", async () => {
  const program = vi.fn((cluster: Cluster) => new Etcd3(cluster.options()).put("a").value("").exec());
  const options = { ...once, without: ["compaction"] };
  const result = run(program, options);
  options.seeds = 3;
  options.without.push("fire");
  await result;
  expect(program).toHaveBeenCalledTimes(1);
});

test("a seed has the same hash each time, although the program leaves everything running", async () => {
  const program = async (cluster: Cluster) => {
    const [a, b] = [new Etcd3(cluster.options()), new Etcd3(cluster.options())];
    (await a.watch().prefix("").create()).on("error", String);
    const lease = b.lease(2).on("lost", String);
    setInterval(() => lease.put(`${Math.random()}`).value(Date.now()).exec().catch(String), 500);
    setInterval(() => a.getAll().exec().catch(String), 500);
    await sleep(20_000);
  };
  const first = await run(program, { seeds: 2 });
  expect(first.summary).toMatch(
    /^2 random runs passed.*\n.*porcupine.*\n.*unknown.*\n.*session was lost.*\n.*watch was compacted/,
  );
  expect(new Set(first.hashes.values()).size).toBe(2);
  vi.stubEnv("CASTAWAY_SEED", "1");
  expect((await run(program)).hashes).toEqual(new Map([[1, first.hashes.get(1)]]));
});

test("the environment selects a shard, the first seed and the time", async () => {
  const program = async (cluster: Cluster) => void (await new Etcd3(cluster.options()).put("a").value(""));
  const hashes = async () => [...(await run(program, { seeds: 4, randomFaults: false })).hashes];
  vi.stubEnv("CASTAWAY_FIRST_SEED", "20000000000");
  const whole = await hashes();
  expect(whole.map(([seed]) => seed - 20000000000)).toEqual([0, 1, 2, 3]);
  for (const [shard, result] of whole.entries()) {
    vi.stubEnv("CASTAWAY_SHARD", `${shard}/4`);
    expect(await hashes()).toEqual([result]);
  }

  vi.stubEnv("CASTAWAY_SHARD", "");
  vi.stubEnv("CASTAWAY_FIRST_SEED", `${2 ** 53}`);
  await expect(hashes()).rejects.toThrow("too large");

  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  vi.stubEnv("CASTAWAY_FIRST_SEED", "random");
  vi.stubEnv("CASTAWAY_FOR", "1ns");
  const [a, b] = [(await hashes())[0]?.[0], (await hashes())[0]?.[0]];
  expect(a).not.toBe(b);
  expect(warn).toHaveBeenCalledWith(`castaway/test: the random first seed is ${a}`);
  warn.mockRestore();
});

test("faults can be chosen, and waited for", async () => {
  await run(async (cluster) => {
    const etcd = new Etcd3(cluster.options());
    const lease = etcd.lease(60, { autoKeepAlive: false });
    await lease.put("a").value("");
    expect(BigInt(Number(await lease.grant()))).not.toBe(BigInt(await lease.grant()));
    await cluster.do("restart"); // there is nothing to restart, but that is no fault
    await cluster.expireLease(await lease.grant());
    await cluster.expireLease(await lease.grant());
    await cluster.do("when op-arrived of txn drop response");
    await etcd.if("a", "Version", "==", 0).then(etcd.put("b").value("")).commit().catch(String);
    expect(await etcd.get("a")).toBe(null);
    await expect(cluster.close()).rejects.toThrow('call do("crash S1")');
    await cluster.do("partition client c1");
    await expect(etcd.get("a").options({ deadline: Date.now() + 500 })).rejects.toThrow("DEADLINE_EXCEEDED");
    for (const member of ["S1", "S2"]) await cluster.do(`crash ${member}`);
    await expect(cluster.expireLease("1")).rejects.toThrow("may still exist");
    await cluster.endFaults();
    await sleep(5000);
    expect(await etcd.get("a")).toBe(null);
    const signal = AbortSignal.timeout(1000);
    await sleep(1001);
    expect(signal.aborted).toBe(true);
  }, once);
});

test("a retry loop without a pause outlasts an outage", async () => {
  await run(async (cluster) => {
    const etcd = new Etcd3({ ...cluster.options(), hosts: cluster.endpoints.slice(0, 1) });
    await cluster.do("crash S1");
    setTimeout(() => cluster.do("restart"), 1000);
    while ((await etcd.get("a").string().catch(String)) !== null);
    for (const end = Date.now() + 50; Date.now() < end;)
      await new Promise((resolve) => setImmediate(resolve));
  }, once);
});

test("polling lets time advance, but not by much", async () => {
  await run(async (cluster) => {
    const etcd = new Etcd3(cluster.options());
    await etcd.get("a");
    let isOver = false;
    setTimeout(() => (isOver = true), 200);
    while (!isOver) await etcd.maintenance.status();
    const ticks: number[] = [];
    const interval = setInterval(() => ticks.push(Date.now()), 0.5);
    await sleep(10);
    clearInterval(interval);
    expect(Number(ticks[5]) - Number(ticks[0])).toBe(5);
    const times = Array.from({ length: 100_000 }, () => Date.now());
    expect(Date.now() - Number(times[0])).toBe(900);
  }, once);
});

test("a hang is reported with the calls in flight", async () => {
  const error = await failure(
    async (cluster) => {
      await cluster.do("pause S1");
      await new Etcd3(cluster.options()).get("a");
    },
    { ...once, members: 1, timeout: 5000 },
  );
  expect(error.outcome).toBe("hung");
  expect(error.message).toContain("within 5 s of virtual time");
  expect(error.message).toContain("Calls in flight: Range from c1 to S1\nIt fails without any random fault.");
});

test("by default, a seed hangs after two hours", async () => {
  const { message } = await failure(() => new Promise(() => {}), { ...once, members: 1 });
  expect(message).toContain("within 7200 s");
});

test("by default, a busy seed hangs after 15 minutes", async () => {
  let runs = 0;
  const program = async (cluster: Cluster) => {
    if (++runs > 1) return; // the rerun of the failure would take as long again
    const etcd = new Etcd3(cluster.options());
    for (let i = 0; i < 101; i++) await Promise.all(Array.from({ length: 100 }, () => etcd.get("a")));
    await new Promise(() => {});
  };
  expect((await failure(program, { ...once, members: 1 })).message).toContain("within 900 s");
});

test("a mistake in the first write is found", async () => {
  const program = async (cluster: Cluster) => {
    const etcd = new Etcd3(cluster.options());
    const claim = () => etcd.if("lock", "Version", "==", 0).then(etcd.put("lock").value("")).commit();
    const response = await claim().catch(() => undefined);
    expect(response?.succeeded).not.toBe(false); // etcd3 retries by itself
  };
  expect((await failure(program, {})).message).toMatch(/(lost-response|late-write): c1: if /);
});

test("the reliable client works during faults, and eventually waits for a check", async () => {
  await run(async (cluster) => {
    await new Etcd3(cluster.options()).put("a").value("");
    await cluster.do("partition client all");
    await cluster.do("crash S1");
    const reliable = new Etcd3(cluster.reliableOptions());
    setTimeout(() => reliable.put("b").value("done").exec(), 3000);
    await cluster.eventually(20_000, async () => expect(await reliable.get("b")).toBe("done"));

    await expect(cluster.eventually(1000, () => expect(1).toBe(2))).rejects.toThrow("expected 1 to be 2");
    await expect(cluster.eventually(1000, () => new Promise(() => {}))).rejects.toThrow("check timed out");
    await expect(cluster.eventually(1000, async () => false)).rejects.toThrow("returned false");
    let calls = 0;
    await cluster.eventually(1000, () => ++calls === 3);
    expect(calls).toBe(3);
  }, once);
});

test("a test that doesn't await eventually can't pass", async () => {
  const forgetful = async (cluster: Cluster) => {
    await new Etcd3(cluster.options()).put("a").value("");
    void cluster.eventually(1000, () => false);
  };
  await expect(run(forgetful, once)).rejects.toThrow("await that call");
});

test.for<[string, (error: Error) => unknown]>([
  ["a timer", (error) => new Promise((resolve) => setTimeout(() => fail(error, resolve)))],
  ["a promise", (error) => void Promise.reject(error)],
  ["nextTick", (error) => process.nextTick(fail, error)],
])("an error in %s fails the seed, even in its last turn", async ([, raise]) => {
  const error = new Error("lost");
  const { cause, message } = await failure(() => raise(error));
  expect(cause).toBe(error);
  expect(message).toContain("It fails without any random fault.");
});

test("an error in a listener fails the seed, although the test has returned before its event", async () => {
  const { message } = await failure(async (cluster) => {
    const etcd = new Etcd3(cluster.options());
    const watch = () => etcd.watch().key("a").create();
    const watchers = [await watch(), await watch()];
    let events = 0;
    await new Promise((resolve) => {
      for (const w of watchers) w.on("put", () => (++events === 1 ? resolve(0) : fail(new Error("late"))));
      void etcd.put("a").value("").exec();
    });
  });
  expect(message).toContain("Error: late\nIt fails without any random fault.");
});

function fail(error: Error, before?: (value: unknown) => void): never {
  before?.(undefined);
  throw error;
}

test("a failure that does not repeat is not shrunk", async () => {
  let runs = 0;
  const program = async (cluster: Cluster) => {
    await new Etcd3(cluster.options()).get("a");
    await sleep(3100); // the first fault has begun
    expect(++runs).not.toBe(1);
  };
  expect((await failure(program, { seeds: 1 })).message).toContain("is not deterministic");
});

test("a kind that is off by default happens on request", async () => {
  const keepsData = async (cluster: Cluster) => {
    const reliable = new Etcd3(cluster.reliableOptions());
    await reliable.put("k").value("v");
    void new Etcd3(cluster.options())
      .lease(600, { autoKeepAlive: false })
      .grant()
      .catch(() => {});
    await cluster.waitForFaults();
    expect(await reliable.get("k")).toBe("v");
  };
  await expect(run(keepsData, { with: ["wipe"] })).rejects.toThrow("wipe: crash S1 S2 S3");
});

test("a kind that is asked for but never happens fails the test", async () => {
  const putsAndWaits = async (cluster: Cluster) => {
    await new Etcd3(cluster.options())
      .put("k")
      .value("v")
      .catch(() => {});
    await cluster.waitForFaults();
  };
  await expect(run(putsAndWaits, { seeds: 2, with: ["long-outage"] })).rejects.toThrow(
    "no long-outage fault occurred",
  );
});

test("a failure without faults is repeated too", async () => {
  let runs = 0;
  expect((await failure(() => expect(++runs).not.toBe(1))).message).toContain("is not deterministic");
});

test("shrinking does not take another error of etcd3 for the same", async () => {
  let runs = 0;
  const program = async (cluster: Cluster) => {
    await new Etcd3(cluster.options()).get("a");
    await sleep(3100);
    throw new (++runs === 1 ? EtcdLeaseInvalidError : EtcdLockFailedError)("1");
  };
  expect((await failure(program, { seeds: 1 })).message).toMatch(
    /EtcdLeaseInvalidError: .*is not deterministic/s,
  );
});

test("a client of an earlier seed fails", async () => {
  let etcd: Etcd3 | undefined;
  const program = (cluster: Cluster) => {
    etcd ??= new Etcd3(cluster.options());
    return etcd.get("a");
  };
  expect((await failure(program, { ...once, seeds: 2 })).message).toContain(
    "this client belongs to the run with seed 0",
  );
});

test("it fails if no seed was tested in full, and warns if some were not", async () => {
  await expect(run(() => {}, once)).rejects.toThrow("nothing was tested");
  const program = async (cluster: Cluster) => {
    if (cluster.seed === 0) await cluster.do("when op-arrived of txn drop response");
    await new Etcd3(cluster.options()).get("a");
    await sleep(3100);
  };
  const missed = /seed 0, `when op-arrived of txn drop response` never happened/;
  await expect(run(program, { seeds: 1 })).rejects.toThrow(missed);
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  await run(program, { ...once, seeds: 2 });
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(missed));
  warn.mockRestore();
});

test("it fails if no seed has had a fault, unless none is wanted", async () => {
  const get = (cluster: Cluster) => new Etcd3(cluster.options()).get("a");
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  await expect(run((cluster) => cluster.do("heal").then(() => get(cluster)), { seeds: 1 })).rejects.toThrow(
    /nothing was tested: .*no fault affected/,
  );
  await run(get, once);
  await run((cluster) => cluster.do("disk S1 slow 2").then(() => get(cluster)), { seeds: 1 });
  vi.stubEnv("CASTAWAY_FAULTS", "none");
  await run(get, { seeds: 1 });
  expect(warn).not.toHaveBeenCalled();
  warn.mockRestore();
});

test("the requests of faults are not those of a client", async () => {
  const program = (cluster: Cluster) => cluster.do("compact").then(() => cluster.expireLease("1"));
  await expect(run(program, once)).rejects.toThrow("no client sent a request");
});

test("a chosen fault that is skipped causes a warning, and the seed is untested if it never happens", async () => {
  const choose = (...actions: string[]) =>
    run(async (cluster) => {
      const etcd = new Etcd3(cluster.options());
      for (const action of actions) await cluster.do(action);
      await etcd.get("a");
      await cluster.endFaults();
    }, once);
  await expect(choose("crash S1", "drop response")).rejects.toThrow("didn't happen: drop response: ");
  await expect(choose("when op-arrived drop request")).rejects.toThrow("didn't happen: drop request: ");
  await expect(choose("when op-arrived of txn drop response")).rejects.toThrow("never happened");
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  await choose("disconnect c1", "pause client c1 1s", "crash S1", "crash S1");
  expect(warn).toHaveBeenCalledExactlyOnceWith(
    expect.stringContaining(
      "With seed 0, a fault didn't happen: crash S1: this was skipped because S1 is down",
    ),
  );
  warn.mockRestore();
});

test("timers and dates behave as in Node", async () => {
  const copied: typeof sleep = createRequire(import.meta.url)("node:timers/promises").setTimeout;
  await run(async (cluster) => {
    const start = Date.now();
    await copied(100);
    await scheduler.wait(200);
    expect(Date.now() - start).toBe(300);
    deepStrictEqual(structuredClone(new Date()), new Date(start + 300));

    const storage = new AsyncLocalStorage<string>();
    const calls: unknown[] = [];
    function record(this: unknown, argument = "cleared") {
      calls.push([this === timer, storage.getStore(), argument]);
    }
    const timer = storage.run("context", () => setTimeout(record, 1, "argument"));
    setTimeout(record, 1).close();
    setInterval(record, 1)[Symbol.dispose]();
    const cleared = setTimeout(record, 1);
    clearTimeout(cleared);
    cleared.refresh();
    await new Etcd3(cluster.options()).get("a");
    await sleep(10);
    expect(calls).toEqual([[true, "context", "argument"]]);
  }, once);
});

// Programs often create their formatters when they are loaded, which is before run.
const timeOfDay = new Intl.DateTimeFormat("en-GB", {
  timeZone: "UTC",
  minute: "2-digit",
  second: "2-digit",
  fractionalSecondDigits: 3,
});
const parseTimeOfDay = (text: string) => Date.parse(`2000-01-01T00:${text}Z`);
const inUTC = (time: Temporal.PlainDateTime) => time.toZonedDateTime("UTC").epochMilliseconds;
const EPOCH = Date.UTC(2000, 0, 1);

test.for<[string, () => number]>([
  ["new Date", () => Date.parse(new Date().toISOString())],
  ["Temporal.Now.instant", () => Temporal.Now.instant().epochMilliseconds],
  ["Temporal.Now.zonedDateTimeISO", () => Temporal.Now.zonedDateTimeISO().epochMilliseconds],
  ["Temporal.Now.plainDateTimeISO", () => inUTC(Temporal.Now.plainDateTimeISO("+02:00")) - 7_200_000],
  [
    "Temporal.Now.plainDateISO and plainTimeISO",
    () => inUTC(Temporal.Now.plainDateISO("UTC").toPlainDateTime(Temporal.Now.plainTimeISO("UTC"))),
  ],
  ["format", () => parseTimeOfDay(timeOfDay.format())],
  ["formatToParts", () => parseTimeOfDay(timeOfDay.formatToParts().reduce((s, part) => s + part.value, ""))],
  ["performance", () => performance.timeOrigin + performance.now()],
  ["node:perf_hooks", () => importedPerformance.timeOrigin + importedPerformance.now()],
  ["process.hrtime", () => EPOCH + process.hrtime().reduce((seconds, nanos) => seconds * 1000 + nanos / 1e6)],
  ["process.hrtime.bigint", () => EPOCH + Number(process.hrtime.bigint()) / 1e6],
  ["process.uptime", () => EPOCH + Math.round(process.uptime() * 1000)],
])("%s agrees with Date.now, and a busy wait on it ends", async ([, now]) => {
  await run(async (cluster) => {
    await new Etcd3(cluster.options()).get("a");
    await sleep(90_000);
    expect(now()).toBe(Date.now());

    const end = now() + 5;
    for (let readings = 0; readings < 20_000 && now() < end;) readings++;
    expect(Date.now()).toBe(end);
  }, once);
});

test("a formatter still formats the time that it is given", async () => {
  await run(async (cluster) => {
    await new Etcd3(cluster.options()).get("a");
    expect([0, 1500].map(timeOfDay.format)).toEqual(["00:00.000", "00:01.500"]);
    expect(timeOfDay.formatToParts(60_000)[0]?.value).toBe("01");
    expect(new Intl.DateTimeFormat()).toBeInstanceOf(Intl.DateTimeFormat);
  }, once);
});

test("the functions of a seed are real after it, because a spy can install them again", async () => {
  let saved = { setTimeout, Date, random: Math.random };
  const real = saved;
  const program = (cluster: Cluster) => {
    saved = { setTimeout, Date, random: Math.random };
    return new Etcd3(cluster.options()).get("a");
  };
  await run(program, once);
  expect(saved.setTimeout).not.toBe(real.setTimeout);
  await new Promise((resolve) => saved.setTimeout(resolve, 1));
  await promisify(saved.setTimeout)(1);
  expect(new saved.Date().getFullYear()).toBeGreaterThan(2000);
  vi.stubGlobal("setTimeout", saved.setTimeout).stubGlobal("Date", saved.Date);
  await run(program, once).finally(() => vi.unstubAllGlobals());
});

test("a failure mentions a real timer, if the program has set one", async () => {
  const saved = setTimeout;
  const options = { ...once, members: 1, timeout: 1000 };
  const { message } = await failure(() => new Promise((resolve) => saved(resolve, 1e6).unref()), options);
  expect(message).toMatch(/has set a real timer at .*run\.test\.ts/);
  expect((await failure(() => sleep(1e6), options)).message).not.toContain("real timer");
});

test("a client that bypasses the channel gets an explanation", async () => {
  const auth = { username: "a", password: "b" };
  const program = (cluster: Cluster) => new Etcd3({ ...cluster.options(), auth }).get("a");
  await expect(run(program, once)).rejects.toThrow(/^castaway.test: a client looked up .* its auth option/);
});

test("a seed is not blamed for a lookup by the client of an earlier one", async () => {
  let leftover = () => {};
  await run(async (cluster) => {
    leftover = AsyncResource.bind(() => lookup("s1.castaway.invalid", () => {}));
    await new Etcd3(cluster.options()).get("a");
  }, once);
  await run(async (cluster) => {
    leftover();
    await new Etcd3(cluster.options()).get("a");
  }, once);
});

test("a signal during the start keeps the test from being called", async () => {
  const controller = new AbortController();
  const { signal } = controller;
  vi.spyOn(signal, "addEventListener").mockImplementation((...args) => {
    EventTarget.prototype.addEventListener.apply(signal, args);
    queueMicrotask(() => controller.abort(new Error("stop")));
  });
  const program = vi.fn();
  await expect(run(program, { signal })).rejects.toThrow(/^stop$/);
  expect(program).not.toHaveBeenCalled();
});

test("a signal stops it", async () => {
  const controller = new AbortController();
  const program = () => {
    setTimeout(() => controller.abort(new Error("stop")), 1000);
    return new Promise(() => {});
  };
  await expect(run(program, { signal: controller.signal })).rejects.toThrow(/^stop$/);
});

test("it rejects mistakes", async () => {
  await expect(run(() => {}, { seeds: 0 })).rejects.toThrow("seeds: expected an integer of at least 1");
  await expect(run(() => {}, { without: ["fire"] })).rejects.toThrow('unknown fault kind "fire"');
  await expect(run(() => run(() => {}), once)).rejects.toThrow("can't be nested");
  vi.useFakeTimers();
  await expect(run(() => {})).rejects.toThrow("call useRealTimers first");
  vi.useRealTimers();
  vi.stubEnv("CASTAWAY_FAULTS", "1;2");
  await expect(run(() => {})).rejects.toThrow("CASTAWAY_FAULTS: expected fault numbers");
});

test("instances are collected, and the process exits although a server was not closed", async () => {
  const script = `
    import { Etcd3 } from "etcd3";
    import { run, startCluster, startNode } from "castaway/test";
    const instances = [], clients = [], { instantiate } = WebAssembly;
    WebAssembly.instantiate = async (...args) => {
      const instance = await instantiate(...args);
      instances.push(new WeakRef(instance.exports.mem));
      return instance;
    };
    const use = (server) => (clients.push(new Etcd3(server.options())), clients.at(-1).put("a").value("1"));
    await run(async (cluster) => { await use(cluster); await clients.at(-1).watch().key("a").create(); },
      { seeds: 2, randomFaults: false });
    const node = await startNode();
    await use(node);
    await node.close();
    const cluster = await startCluster();
    await use(cluster);
    await new Promise((resolve) => setImmediate(resolve));
    gc();
    console.log(instances.map((x) => (x.deref() ? "alive" : "collected")).join());`;
  const args = ["--expose-gc", "--input-type=module", "--eval", script];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  expect(stdout).toBe("collected,collected,collected,collected,alive\n");
});
