import { signal } from "@preact/signals";
import { WorkerEngine } from "../../engine/client";
import { startService } from "../../engine/load";
import type { Command, Outline, Response, Run } from "../../engine/many-runs";
import type { Row, Summary } from "../../engine/plot";
import type { Problem } from "../../engine/types";

/** Each worker has a heap of its own, so more of them would need too much memory. */
const maxRunners = 6;

/** The minimum time between two updates of the plot. */
const updateIntervalMs = 150;

const newEngine = () => new WorkerEngine<Command, Response>(startService("many-runs"));
type Engine = ReturnType<typeof newEngine>;

interface Results {
  runs: Run[];
  summaries: Summary[][];
  gaps: string[];
  noVerdict: string;
}

/**
 * Runs the variants of a scenario with the seeds from 1 on; see wasm/internal/lab/manyruns. Runs are numbered so that the
 * variants alternate. They are published in that order, because quick runs would otherwise bias the early results.
 */
export class Experiment {
  readonly text: string;
  readonly seeds: number;
  readonly outline = signal<Outline | undefined>(undefined);
  readonly results = signal<Results>({ runs: [], summaries: [], gaps: [], noVerdict: "" });
  readonly isRunning = signal(false);
  /** An error in the scenario, or the reason why an engine has stopped. */
  readonly problem = signal<Problem | undefined>(undefined);
  /** Resolves once there is an outline or a problem. */
  readonly opened: Promise<void>;

  readonly #collector = newEngine();
  #runners: Engine[] = [];
  /** The finished runs by their number. It has holes for those in flight. */
  readonly #finished: Run[] = [];
  #isCollecting = false;

  constructor(text: string, seeds: number) {
    this.text = text;
    this.seeds = seeds;
    this.opened = this.call({ kind: "open", text }).then(({ outline, problem }) => {
      this.outline.value = outline;
      if (problem) this.#fail(problem);
    });
  }

  get #numVariants(): number {
    return this.outline.value?.variants.length ?? 1;
  }

  get numRuns(): number {
    return this.#numVariants * this.seeds;
  }

  get isComplete(): boolean {
    return this.results.value.runs.length === this.numRuns;
  }

  /** Returns the results so far for one measure. */
  rows(measure: string): Row[] {
    const { variants = [], measures = [] } = this.outline.value ?? {};
    const { runs, summaries } = this.results.value;
    const m = measures.indexOf(measure);
    return variants.flatMap((name, variant) => {
      const summary = summaries[variant]?.[m];
      const own = runs.filter((_, i) => i % variants.length === variant);
      return summary ? { name, summary, values: own.flatMap((run) => run.values[m] ?? []) } : [];
    });
  }

  /** Executes a command, by default in the engine that has the results. It never rejects. */
  call(command: Command, engine = this.#collector): Promise<Response> {
    return engine.call(command).catch((error: Error) => ({
      problem: { line: 0, column: 0, text: `the engine has stopped: ${error.message}` },
    }));
  }

  /** Begins or continues the runs. */
  start(): void {
    if (this.isRunning.value || this.isComplete || this.problem.value) return;
    this.isRunning.value = true;

    const count = Math.min(maxRunners, Math.max(2, navigator.hardwareConcurrency - 1));
    this.#runners = Array.from({ length: count }, newEngine);
    let next = this.results.value.runs.length;
    for (const runner of this.#runners) void this.#work(runner, () => next++);
  }

  /** Ends the runs in flight, and keeps the results. */
  stop(): void {
    for (const runner of this.#runners.splice(0)) runner.stop();
    this.isRunning.value = false;
  }

  /** Ends all workers. */
  close(): void {
    this.stop();
    this.#collector.stop();
  }

  async #work(runner: Engine, takeNumber: () => number): Promise<void> {
    await Promise.all([this.opened, this.call({ kind: "open", text: this.text }, runner)]);
    for (let i = takeNumber(); i < this.numRuns; i = takeNumber()) {
      const variant = i % this.#numVariants;
      const seed = Math.floor(i / this.#numVariants) + 1;
      const { run, problem } = await this.call({ kind: "run", variant, seed }, runner);
      if (!this.#runners.includes(runner)) return;
      if (!run) return this.#fail(problem);

      this.#finished[i] = run;
      if (!this.#isCollecting) void this.#collect();
    }
  }

  /** Publishes the finished runs up to the first hole, together with their summaries. */
  async #collect(): Promise<void> {
    this.#isCollecting = true;
    while (this.#finished[this.results.value.runs.length] && !this.problem.value) {
      const hole = this.#finished.findIndex((run) => !run);
      const runs = this.#finished.slice(0, hole < 0 ? undefined : hole);
      const records = runs.slice(this.results.value.runs.length).map((run) => run.record);
      const {
        summaries = [],
        gaps = [],
        noVerdict = "",
        problem,
      } = await this.call({ kind: "collect", records });
      if (problem) this.#fail(problem);
      else this.results.value = { runs, summaries, gaps, noVerdict };
      if (this.isComplete) this.stop();

      // An update costs more with each run, and shows less that is new.
      await new Promise((done) => setTimeout(done, updateIntervalMs + runs.length / 10));
    }
    this.#isCollecting = false;
  }

  #fail(problem: Problem | undefined): void {
    this.problem.value = problem;
    this.stop();
  }
}
