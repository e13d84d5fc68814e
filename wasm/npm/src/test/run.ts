import { AsyncLocalStorage } from "node:async_hooks";
import { randomInt } from "node:crypto";
import { inspect, stripVTControlCharacters } from "node:util";
import { realClock } from "./clock.ts";
import { Engine } from "./engine.ts";
import { Escapes } from "./escapes.ts";
import { checkInteger, checkKeys, clusterConfig, copyOptions, type FaultOptions } from "./options.ts";
import { Processes } from "./process.ts";
import type { Attempt, Command, Conclusion, Failure, Report, Result, Trial } from "./protocol.ts";
import { saveReport, titleOfTest } from "./report.ts";
import { Cluster } from "./server.ts";
import { VirtualTime } from "./virtual-time.ts";

/** Options for `run`. Random faults are on by default. */
export interface RunOptions extends FaultOptions {
  /**
   * The number of seeds to test, starting at 0. The default is 20. The environment variables CASTAWAY_SEEDS,
   * CASTAWAY_FIRST_SEED, CASTAWAY_SHARD, and CASTAWAY_FOR take precedence.
   */
  seeds?: number;
  /** Tests only this seed. CASTAWAY_SEED takes precedence. */
  seed?: number;
  /**
   * How long a single run can take before it is reported as hung, in milliseconds of virtual time. The default is two
   * hours, or 15 minutes once the test has made more than 10,000 calls.
   */
  timeout?: number;
  /**
   * Stops testing and restores the real timers and other globals. Pass your test runner's signal so that a test that
   * times out doesn't affect the next one.
   */
  signal?: AbortSignal;
}

/** Describes what `run` tested. */
export interface RunResult {
  /**
   * Text for your test's log. It counts the runs, requests, and faults. To show what your test covered, it also counts
   * the runs in which a write's outcome was unknown, a session was lost, a watch was compacted, or the program crashed.
   * Any warnings come last, and `run` also prints them with `console.warn`.
   */
  summary: string;
  /** Maps each passing seed to a hash of its run. A deterministic test produces the same hashes every time. */
  hashes: Map<number, string>;
}

/**
 * How a run failed: the test threw an error ("failed"), the test didn't finish in time ("hung"), or Castaway itself has
 * a bug ("bug").
 */
export type Outcome = "failed" | "hung" | "bug";

/** The error that `run` rejects with when a run fails. Its `cause` is the error that the test threw. */
export class SeedError extends Error {
  override name = "SeedError";

  /** @internal */
  constructor(
    message: string,
    cause: unknown,
    readonly seed: number,
    readonly outcome: Outcome,
    /**
     * The path of a file that `castaway run` can replay, or undefined if the file couldn't be saved. Because it doesn't
     * include your program, `castaway run` normally reports `PASS`.
     */
    readonly scenarioFile?: string,
    /**
     * The path of the HTML report, which is next to the scenario file. Both are in a new directory inside
     * CASTAWAY_REPORT_DIR if that environment variable is set, and otherwise inside the temporary directory.
     */
    readonly reportFile?: string,
  ) {
    super(message, cause === undefined ? {} : { cause });
  }
}

type Test = (cluster: Cluster) => unknown;

/** One run of a seed. */
interface SeedRun {
  report: Report;
  hasProcess: boolean;
  /** How the program has failed, if it has. */
  failure?: { outcome: "failed" | "hung"; text: string; error?: unknown };
}

/** Runs take turns, because they replace globals. */
let previousRun: Promise<unknown> = Promise.resolve();
/** Tells a run that would wait for itself from one of a concurrent test. */
const withinSeed = new AsyncLocalStorage<VirtualTime>();

/**
 * Tests a program under random faults. For each seed, `run` starts a new cluster, calls `test`, and then checks the
 * cluster. The seed is a number that determines every fault and delay, which lets you reproduce a failed run.
 *
 * On the first failure, `run` rejects with a SeedError listing the few faults that are enough to cause it. It also
 * rejects if none of the runs tested anything. A run doesn't count if the test sends no requests, ends before the first
 * fault, or requests a fault that never happens. To test without faults, pass `{ randomFaults: false }`.
 *
 * Faults only crash the program itself if it runs in `cluster.process`.
 *
 * The test runs in virtual time: a simulated clock jumps to the next timer, so waiting takes no real time. To achieve
 * this, `run` replaces the global timers, Math.random, and the clocks (Date, Temporal.Now, performance.now, and others)
 * during each run, which has some consequences:
 *
 *   - Timers never fire after `test` has ended, so you don't have to close clients. You do have to await every request,
 *     or the assertions that follow it will never run.
 *   - Virtual time doesn't wait for real I/O.
 *   - `os.uptime()` and the timeouts of `Atomics` still use the real clock, and `node:crypto` isn't seeded.
 *   - An aborted timer from `node:timers/promises` rejects with the signal's reason instead of an AbortError.
 *   - An endless loop that never waits for a timer or request can't be interrupted unless it polls a clock.
 */
export function run(test: Test, options: RunOptions = {}): Promise<RunResult> {
  if (withinSeed.getStore())
    return Promise.reject(new Error("castaway/test: run can't be nested in another run"));
  const copy = copyOptions(options);
  const title = titleOfTest(run, test);
  const result = previousRun.then(() => runSeeds(test, title, copy));
  previousRun = result.catch(() => {});
  return result;
}

async function runSeeds(test: Test, title: string, options: RunOptions): Promise<RunResult> {
  if (typeof test !== "function")
    throw new TypeError("castaway/test: run: expected a function followed by the options");
  checkKeys(options, ["seeds", "seed", "members", "randomFaults", "with", "without", "timeout", "signal"]);
  const seed = integerInEnvironment("CASTAWAY_SEED") ?? options.seed;
  const first = { seed: checkInteger("seed", seed ?? 0, 0), only: process.env.CASTAWAY_FAULTS ?? "" };
  const count = checkInteger("seeds", options.seeds ?? 20, 1);
  const environment = seed === undefined ? Object.entries(process.env).map((entry) => entry.join("=")) : [];

  const runs: SeedRun[] = [];
  const hashes = new Map<number, string>();
  const seeds = seed === undefined ? count : 1;
  const command: Command = { op: "runSeeds", first, seeds, environment, test: title };
  const conclusion = await conduct(command, async (trial) => {
    if (runs.length === 0 && environment.includes("CASTAWAY_FIRST_SEED=random"))
      console.warn(`castaway/test: the random first seed is ${trial.seed}`);
    const run = await runSeed(test, options, trial);
    const { report, failure, hasProcess } = run;
    if (!hashes.has(trial.seed)) hashes.set(trial.seed, report.hash); // a rerun has fewer faults
    const mayBeReported = failure !== undefined || report.problem !== "";
    const scenario = mayBeReported ? report.scenario : "";
    runs.push({ ...run, report: { ...report, scenario } });
    return {
      result: report.result,
      failure: stripVTControlCharacters(failure?.text ?? ""), // Jest colors its messages
      signature: failure ? identify(failure) : "",
      scenario,
      hasProcess,
    };
  });

  const { text, failure, passed = [], warnings = [] } = conclusion;
  if (failure) throw describeFailure(text, failure, runs[failure.attempt] as SeedRun);
  for (const warning of warnings) console.warn(`castaway/test: ${warning}`);
  return {
    summary: [text, ...warnings].join("\n"),
    hashes: new Map(passed.map((seed) => [seed, hashes.get(seed) as string])),
  };
}

/**
 * Lets an engine of its own choose the runs and conclude, with the code that etcdtest and castaway cluster use. If
 * `attempt` rejects, so does this function, unless a seed has already failed.
 */
async function conduct(command: Command, attempt: (trial: Trial) => Promise<Attempt>): Promise<Conclusion> {
  // An engine has no other source for a random first seed than its own seed.
  const engine = await Engine.start(realClock, randomInt(2 ** 32));
  let interruption: { error: unknown } | undefined;
  const interrupt = (error: unknown): Attempt => {
    interruption = { error };
    return { result: "", failure: "", signature: "", scenario: "", hasProcess: false };
  };

  const { conclusion, error } = await new Promise<Result>((onEnd) => {
    const onData = async (trial: Uint8Array) => {
      const response = await attempt(JSON.parse(Buffer.from(trial).toString())).catch(interrupt);
      operation.write(Uint8Array.from(Buffer.from(JSON.stringify(response))));
    };
    const operation = engine.begin(command, { onData, onEnd });
  });
  engine.close();

  // A crash of a seed's engine is reported in any case.
  if (interruption && (!conclusion || interruption.error instanceof SeedError)) throw interruption.error;
  if (!conclusion) throw new Error(`castaway/test: ${error}`);
  return conclusion;
}

function integerInEnvironment(name: string): number | undefined {
  const text = process.env[name];
  if (!text) return undefined;
  if (/^\d+$/.test(text)) return Number(text);
  throw new RangeError(`castaway/test: ${name}: expected a number, found "${text}"`);
}

/** Runs a seed once. */
async function runSeed(
  test: Test,
  { signal, timeout, ...options }: RunOptions,
  { seed, only }: Trial,
): Promise<SeedRun> {
  if (timeout !== undefined) checkInteger("timeout", timeout, 1);
  const randomFaults = options.randomFaults ?? true;
  const config = { ...clusterConfig({ ...options, randomFaults }, seed), only };
  signal?.throwIfAborted();
  const time = new VirtualTime(seed);
  const escapes = new Escapes(() => withinSeed.getStore() === time);
  let engine: Engine | undefined;
  let processes: Processes | undefined;
  // The runner of an aborted test starts the next one at once.
  const stop = () => {
    engine?.close();
    escapes.stop();
    processes?.stop();
    withinSeed.disable();
    time.restore();
  };
  signal?.addEventListener("abort", stop);
  try {
    engine = await Engine.start(time, seed);
    signal?.throwIfAborted();
    processes = new Processes(engine);
    const cluster = new Cluster(engine, seed, processes);
    await time.finish(cluster.start(config));
    cluster.close = async () => {
      throw new Error('castaway/test: run closes the cluster itself; to stop a member, call do("crash S1")');
    };
    const isOverdue = () => (timeout ? time.now() > timeout : exceedsDefaultLimit(time, engine as Engine));
    const mistake = () => escapes.bypass ?? processes?.mistake;
    const mustStop = () => engine?.crash !== undefined || mistake() !== undefined || isOverdue();
    const hasEnded = await withinSeed.run(time, () => time.drive(() => test(cluster), mustStop, signal));
    if (mistake()) throw mistake();
    if (engine.crash) {
      throw new SeedError(
        `The run with seed ${seed} says nothing about the program: ${engine.crash}`,
        undefined,
        seed,
        "bug",
      );
    }
    if (hasEnded && !time.failure && cluster.numPendingChecks > 0)
      throw new Error(
        "castaway/test: the test ended before cluster.eventually had finished, so await that call",
      );

    const calls = engine.describeCalls();
    const run = { report: await time.finish(cluster.report()), hasProcess: processes.isUsed };
    if (!hasEnded) {
      const seconds = timeout ? timeout / 1000 : Math.round(time.now() / 1000);
      const text = `the test did not end within ${seconds} s of virtual time (see the timeout option).`;
      const hint = processes.isUsed ? "\nIf a process runs forever, don't await cluster.process." : "";
      const details = `Calls in flight: ${calls || "none"}${escapes.realTimer}${hint}`;
      return { ...run, failure: { outcome: "hung", text: `${text}\n${details}` } };
    }
    if (time.failure) {
      const { error } = time.failure;
      return {
        ...run,
        failure: { outcome: "failed", error, text: describeError(error) + escapes.realTimer },
      };
    }
    return run;
  } finally {
    signal?.removeEventListener("abort", stop);
    stop();
    if (engine && !signal?.aborted) engine.endedSeed = seed;
  }
}

/** Tells whether a seed hangs. Either limit takes some seconds of real time to reach. */
function exceedsDefaultLimit(time: VirtualTime, engine: Engine): boolean {
  // An outage that outlasts a lease can take eleven minutes.
  const minutes = engine.numOperations > 10_000 ? 15 : 120;
  return time.now() > minutes * 60_000;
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
function identify({ outcome, error }: NonNullable<SeedRun["failure"]>): string {
  if (!isError(error)) return outcome;
  // The callers of VirtualTime differ between the first run and the later ones.
  const stack = error.stack?.replace(/^ +at .*virtual-time(rs)?\.c?[jt]s:.*(\n +at .*)*/gm, "");
  const frames = stack?.match(/^ +at (?!.*(node_modules|node:)).*:\d+:\d+\)?$/gm);
  const place = frames?.join() ?? `${error.message}`.replace(/\d+/g, "");
  return `${outcome} ${nameOf(error)} ${(error as { code?: unknown }).code} ${place}`;
}

function describeFailure(text: string, smallest: Failure, { report, failure }: SeedRun): SeedError {
  const saved = saveReport(smallest, report);
  const message = `${text}${saved.text}\nTo reproduce: ${smallest.command}`;
  const outcome = smallest.isBug || !failure ? "bug" : failure.outcome;
  return new SeedError(message, failure?.error, smallest.seed, outcome, saved.scenarioFile, saved.reportFile);
}
