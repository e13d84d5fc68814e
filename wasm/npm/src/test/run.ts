import { AsyncLocalStorage } from "node:async_hooks";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { Engine } from "./engine.ts";
import { Escapes } from "./escapes.ts";
import { checkInteger, checkKeys, clusterConfig, type FaultOptions } from "./options.ts";
import type { Fault, Report } from "./protocol.ts";
import { Cluster } from "./server.ts";
import { VirtualTime } from "./virtual-time.ts";

/** The options of run. Random faults are on by default. */
export interface RunOptions extends FaultOptions {
  /** Tests the seeds from 0 to this number minus 1. The default is 20. CASTAWAY_SEEDS takes precedence. */
  seeds?: number;
  /** Tests only this seed. CASTAWAY_SEED takes precedence. */
  seed?: number;
  /**
   * The milliseconds of virtual time after which a seed hangs. By default, it hangs ten minutes after the end of its
   * random faults, or after two minutes if it has made 5,000 calls in them.
   */
  timeout?: number;
  /** Stops the run, and restores the globals. Pass the test's own, so that its timeout does that. */
  signal?: AbortSignal;
}

/** What run has tested. */
export interface RunResult {
  /** Says what the program has experienced. */
  summary: string;
  /** The hash of each seed that has passed, by seed. */
  hashes: Map<number, string>;
}

/** How a seed has failed: the test has thrown an error, it has not ended, or Castaway is to blame. */
export type Outcome = "failed" | "hung" | "bug";

/** The error of run if a seed fails. Its cause is what the test has thrown. */
export class SeedError extends Error {
  override name = "SeedError";

  /** @internal */
  constructor(
    message: string,
    cause: unknown,
    readonly seed: number,
    readonly outcome: Outcome,
    /** The file for `castaway run`, unless it could not be saved. */
    readonly scenarioFile?: string,
  ) {
    super(message, cause === undefined ? {} : { cause });
  }
}

type Test = (cluster: Cluster) => unknown;

/** One run of a seed. */
interface Attempt {
  outcome: Outcome | "passed" | "untested";
  error?: unknown;
  /** Explains a failure. */
  text: string;
  report: Report;
}

/** Limits the real time for shrinking a failure, in milliseconds. */
const MAX_SHRINK_TIME = 60_000;

/** Runs take turns, because they replace globals. */
let previousRun: Promise<unknown> = Promise.resolve();
/** Tells a run that would wait for itself from one of a concurrent test. */
const withinSeed = new AsyncLocalStorage<VirtualTime>();

/**
 * Calls `test` with a new cluster for each seed, in virtual time and with the random faults of that seed, and then
 * checks the cluster. It rejects with a SeedError for the first seed that fails, with as few faults as cause the same
 * failure. It also rejects if each seed lacks requests or a fault that the test has chosen. It warns if no seed has had
 * a fault although `faults` is not false.
 *
 * While a seed runs, the global timers, Date, performance.now and Math.random are its own. Timers that the test leaves
 * behind never fire, so it need not close its clients.
 */
export function run(test: Test, options: RunOptions = {}): Promise<RunResult> {
  if (withinSeed.getStore()) return Promise.reject(new Error("castaway/test: run is called within a seed"));
  const result = previousRun.then(() => runSeeds(test, options));
  previousRun = result.catch(() => {});
  return result;
}

async function runSeeds(test: Test, options: RunOptions): Promise<RunResult> {
  if (typeof test !== "function")
    throw new TypeError("castaway/test: run: expected a function, and then the options");
  checkKeys(options, ["seeds", "seed", "members", "faults", "without", "timeout", "signal"]);
  const seed = integersInEnvironment("CASTAWAY_SEED")?.[0] ?? options.seed;
  const first = checkInteger("seed", seed ?? 0, 0);
  const count = checkInteger("seeds", integersInEnvironment("CASTAWAY_SEEDS")?.[0] ?? options.seeds ?? 20, 1);
  const only = integersInEnvironment("CASTAWAY_FAULTS");
  const hashes = new Map<number, string>();
  let passed: Report | undefined;
  const untested: string[] = [];
  const skipped: string[] = [];
  let hasFaults = false;
  for (let i = 0; i < (seed === undefined ? count : 1); i++) {
    const attempt = (only?: number[]) => runSeed(test, options, first + i, only, passed?.tally ?? "");
    const x = await attempt(only);
    if (x.outcome === "untested") {
      untested.push(`Seed ${first + i}: ${x.report.reason}`);
    } else if (x.outcome === "passed") {
      passed = x.report;
      hashes.set(first + i, passed.hash);
      hasFaults ||= passed.hasFaults;
      if (passed.skipped.length > 0) skipped.push(`Seed ${first + i}: ${passed.skipped[0]}`);
    } else {
      throw describeFailure(first + i, x, ...(await shrink(x, attempt, options.signal)));
    }
  }
  if (!passed) throw new Error(`castaway/test: no seed was tested in full. ${untested[0]}`);
  let { summary } = passed;
  if (!hasFaults && options.faults !== false && only?.length !== 0) {
    console.warn(
      "castaway/test: no faults were tested: each seed ended before the first. Let the test send requests for " +
        "10 s or more, or call waitForFaults. To test without faults, pass { faults: false }",
    );
  }
  const warnings = { "Not tested in full": untested, "Some faults of your choice were impossible": skipped };
  for (const [title, seeds] of Object.entries(warnings)) {
    if (seeds.length === 0) continue;
    const warning = `${title}: ${seeds.length} of ${seed === undefined ? count : 1} seeds. ${seeds[0]}`;
    summary += `\n${warning}`;
    console.warn(`castaway/test: ${warning}`);
  }
  return { summary, hashes };
}

/** Parses a variable such as 1,5. "none" is the empty list. */
function integersInEnvironment(name: string): number[] | undefined {
  const text = process.env[name];
  if (!text) return undefined;
  const isList = name === "CASTAWAY_FAULTS";
  if (isList && text === "none") return [];
  if ((isList ? /^\d{1,9}(,\d{1,9})*$/ : /^\d+$/).test(text)) return text.split(",").map(Number);
  throw new RangeError(
    `castaway/test: ${name}: expected ${isList ? "1,5 or none" : "a number"}, found "${text}"`,
  );
}

/** Runs a seed once. Unless `only` is undefined, it injects only the faults with these numbers. */
async function runSeed(
  test: Test,
  { signal, timeout, ...options }: RunOptions,
  seed: number,
  only: number[] | undefined,
  tally: string,
): Promise<Attempt> {
  if (timeout !== undefined) checkInteger("timeout", timeout, 1);
  const config = {
    ...clusterConfig({ ...options, faults: options.faults ?? true }, seed),
    ...(only && { only }),
  };
  await Engine.load();
  signal?.throwIfAborted();
  const time = new VirtualTime(seed);
  const escapes = new Escapes(() => withinSeed.getStore() === time);
  let engine: Engine | undefined;
  // The runner of an aborted test starts the next one at once.
  const stop = () => {
    engine?.close();
    escapes.stop();
    withinSeed.disable();
    time.restore();
  };
  signal?.addEventListener("abort", stop);
  try {
    engine = await Engine.start(time, seed);
    signal?.throwIfAborted();
    const cluster = new Cluster(engine, seed);
    await time.finish(cluster.start(config));
    cluster.close = async () => {
      throw new Error('castaway/test: run closes the cluster itself; to stop a member, call do("crash S1")');
    };
    const isOverdue = timeout ? () => time.now() > timeout : defaultLimit(time, engine, cluster);
    const mustStop = () => engine?.crash !== undefined || escapes.bypass !== undefined || isOverdue();
    const hasEnded = await withinSeed.run(time, () => time.drive(() => test(cluster), mustStop, signal));
    if (escapes.bypass) throw escapes.bypass;
    if (engine.crash) {
      throw new SeedError(
        `Seed ${seed} says nothing about the program: ${engine.crash}`,
        undefined,
        seed,
        "bug",
      );
    }
    const calls = engine.describeCalls();
    const report = await time.finish(cluster.report(tally));
    if (report.verdict === "bug" || report.verdict === "undecided") {
      return { outcome: "bug", text: report.reason, report };
    }
    if (!hasEnded) {
      const seconds = timeout ? timeout / 1000 : Math.round(time.now() / 1000);
      const text = `the test has not ended after ${seconds} s of virtual time (the option timeout).`;
      return {
        outcome: "hung",
        text: `${text}\nCalls in flight: ${calls || "none"}${escapes.realTimer}`,
        report,
      };
    }
    if (time.failure) {
      const { error } = time.failure;
      return { outcome: "failed", error, text: describeError(error) + escapes.realTimer, report };
    }
    return { outcome: report.verdict === "untested" ? "untested" : "passed", text: "", report };
  } finally {
    signal?.removeEventListener("abort", stop);
    stop();
    if (engine && !signal?.aborted) engine.endedSeed = seed;
  }
}

/** Returns a function that tells whether a seed hangs. Either limit takes some seconds of real time to reach. */
function defaultLimit(time: VirtualTime, engine: Engine, cluster: Cluster): () => boolean {
  let endOfFaults = Number.POSITIVE_INFINITY;
  let earlierOperations = 0;
  const onEnd = () => {
    endOfFaults = time.now();
    earlierOperations = engine.numOperations;
  };
  cluster.waitForFaults().then(onEnd, onEnd);
  return () => {
    const isBusy = engine.numOperations - earlierOperations > 5000;
    return time.now() - endOfFaults > (isBusy ? 2 : 10) * 60_000;
  };
}

/** Errors can come from another realm, so instanceof would miss them. */
function isError(error: unknown): error is Error {
  return typeof (error as Error | undefined)?.stack === "string";
}

/** Some classes of errors, such as etcd3's, don't set a name. */
function nameOf(error: Error): string {
  return (error.name === "Error" && error.constructor?.name) || error.name;
}

function describeError(error: unknown): string {
  return isError(error) ? `${nameOf(error)}: ${error.message}` : inspect(error);
}

/**
 * Identifies a failure by its outcome, the type and code of its error, and the lines of the program in its stack.
 * Without such lines, it uses the message, except for its numbers.
 */
function identify({ outcome, error }: Attempt): string {
  if (!isError(error)) return outcome;
  // The callers of VirtualTime differ between the first run and the later ones.
  const stack = error.stack?.replace(/^ +at .*virtual-time(rs)?\.[jt]s:.*(\n +at .*)*/gm, "");
  const frames = stack?.match(/^ +at (?!.*(node_modules|node:)).*:\d+:\d+\)?$/gm);
  const place = frames?.join() ?? `${error.message}`.replace(/\d+/g, "");
  return `${outcome} ${nameOf(error)} ${(error as { code?: unknown }).code} ${place}`;
}

/** Repeats a failed seed with fewer faults. Returns the smallest run that fails in the same way, and a note on it. */
async function shrink(
  original: Attempt,
  attempt: (only: number[]) => Promise<Attempt>,
  signal?: AbortSignal,
): Promise<[Attempt, string]> {
  const all = original.report.faults;
  const end = performance.now() + MAX_SHRINK_TIME;
  let best = original;
  const rerun = (faults: Fault[]) => attempt(faults.map((f) => f.number));
  const tryOnly = async (faults: Fault[]) => {
    if (performance.now() > end || best.outcome !== original.outcome) return false;
    const x = await rerun(faults);
    if (x.outcome === "bug" || identify(x) === identify(original)) best = x;
    return best === x;
  };
  const repeats = async () => identify(await rerun(best.report.faults)) === identify(best);
  const unrepeatable: [Attempt, string] = [
    original,
    "The failure does not repeat, so the program is not deterministic.\n" +
      "Does it use real I/O, node:crypto, or state from an earlier seed?\n",
  ];
  try {
    // Usually no fault or one suffices. The last ones are closest to the failure.
    let found = all.length > 0 && (await tryOnly([]));
    for (const fault of all.length > 1 ? [...all].reverse() : []) found ||= await tryOnly([fault]);
    if (!found && !(await repeats())) return unrepeatable;
    for (const { number } of found ? [] : [...all].reverse()) {
      const rest = best.report.faults.filter((f) => f.number !== number);
      if (rest.length > 1 && rest.length < best.report.faults.length) await tryOnly(rest);
    }
    // A smaller run may have failed by chance. A bug of Castaway is reported in any case.
    if (best !== original && best.outcome !== "bug" && !(await repeats())) return unrepeatable;
  } catch (error) {
    if (!signal?.aborted) throw error;
  }
  const { faults } = best.report;
  if (faults.length === 0) return [best, "It fails without any fault.\n"];
  const title = faults.length === all.length ? "The faults:" : `Of ${all.length} faults, these suffice:`;
  return [best, `${title}\n${faults.map((f) => `    ${f.kind}: ${f.text}\n`).join("")}`];
}

function describeFailure(seed: number, original: Attempt, best: Attempt, note: string): SeedError {
  const { outcome, report } = best;
  const only =
    best === original ? process.env.CASTAWAY_FAULTS : report.faults.map((f) => f.number).join() || "none";
  let file: string | undefined;
  let replay: string;
  try {
    file = join(mkdtempSync(join(tmpdir(), "castaway-")), `seed-${seed}.scenario`);
    writeFileSync(file, report.scenario);
    replay = `To replay it, with the hash ${report.hash}: castaway run ${file}`;
  } catch (error) {
    file = undefined;
    replay = `The run can't be saved: ${describeError(error)}`;
  }
  const message =
    (outcome === "bug"
      ? `Seed ${seed} says nothing about the program:\n`
      : `The program fails with seed ${seed}:\n`) +
    `${best.text.trimEnd().replace(/^/gm, "    ")}\n${note}` +
    (report.narrative && `What happened:\n${report.narrative}`) +
    `${replay}\nTo repeat it: run the test with CASTAWAY_SEED=${seed}${only ? ` CASTAWAY_FAULTS=${only}` : ""}`;
  return new SeedError(message, best.error, seed, outcome as Outcome, file);
}
