import { signal } from "@preact/signals";
import type { SearchEngine } from "../../engine/search";
import type { SearchState } from "../../engine/types";

/** The target duration of one batch of fuzzer runs. The progress display updates after each batch. */
const targetBatchMs = 250;

/**
 * Fuzzes for a run that triggers a known bug. It has its own engine, so that the open run is not disturbed.
 */
export class BugSearch {
  readonly state = signal<SearchState | null>(null);
  readonly running = signal(false);
  /** The fuzzer's throughput, as an exponential moving average. */
  readonly runsPerSecond = signal(0);
  /** Whether the fuzzer has a result that the user has not seen yet. */
  readonly hasUnseenResult = signal(false);
  /** The error that stopped the fuzzer, or "" if there is none. */
  readonly problem = signal("");

  #engine: SearchEngine | null = null;

  /** Fuzzes with `bug` injected until a failing run is found and minimized, or until stop is called. */
  async start(bug: string, newEngine: () => SearchEngine): Promise<void> {
    this.stop();
    const engine = newEngine();
    this.#engine = engine;
    this.state.value = { bug, runs: 0, simulated: 0, features: 0, shrinkAttempts: 0, lines: 0, done: false };
    this.problem.value = "";
    this.hasUnseenResult.value = false;
    this.runsPerSecond.value = 0;
    this.running.value = true;
    try {
      await this.#search(engine, bug);
    } catch (error) {
      if (engine === this.#engine)
        this.problem.value = error instanceof Error ? error.message : String(error);
    }
    if (engine === this.#engine) this.stop();
  }

  /** Stops the fuzzer immediately. */
  stop(): void {
    this.#engine?.stop();
    this.#engine = null;
    this.running.value = false;
  }

  /** Fuzzes in batches of about targetBatchMs, until the search finishes, fails or is stopped. */
  async #search(engine: SearchEngine, bug: string): Promise<void> {
    let runs = 4;
    while (engine === this.#engine) {
      const before = this.state.value;
      const startedAt = performance.now();
      const search = await engine.call({ bug, runs });
      const elapsedMs = performance.now() - startedAt;
      if (engine !== this.#engine) return;
      if (search.problem) {
        this.problem.value = search.problem;
        return;
      }
      this.state.value = search;
      if (search.done) {
        this.hasUnseenResult.value = true;
        return;
      }
      if (!before?.property) this.#updateRate(search.runs - (before?.runs ?? 0), elapsedMs);
      runs = Math.max(
        1,
        Math.min(1000, Math.round(runs * Math.min(2, Math.max(0.25, targetBatchMs / elapsedMs)))),
      );
    }
  }

  /** Updates the fuzzer's average throughput with a batch of `runs` simulations that took `elapsedMs`. */
  #updateRate(runs: number, elapsedMs: number): void {
    const now = (runs * 1000) / Math.max(1, elapsedMs);
    this.runsPerSecond.value =
      this.runsPerSecond.value === 0 ? now : this.runsPerSecond.value * 0.8 + now * 0.2;
  }
}

/** The page's single fuzzer instance, which searches for a run that triggers a known bug. */
export const bugSearch = new BugSearch();

/** A reader's own rules are named by their statements, which are too long for a button. */
export const shortName = (bug: string) => (bug.includes(" ") ? "own rule" : bug);
