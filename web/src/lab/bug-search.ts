import { signal } from "@preact/signals";
import type { SearchEngine } from "../engine/search";
import type { SearchState } from "../engine/types";

/** How long one command should take, so that the progress shows. */
const targetBatchMs = 250;

/** Fuzzes for a run that triggers a bug. It has its own engine, so that the open run is not disturbed. */
export class BugSearch {
  /** The progress, or null unless a search runs. */
  readonly state = signal<SearchState | null>(null);
  #engine: SearchEngine | null = null;

  /** Returns the last state, which has a scenario or a problem, or null if the search was stopped. */
  async start(bug: string, newEngine: () => SearchEngine): Promise<SearchState | null> {
    this.stop();
    const engine = newEngine();
    this.#engine = engine;
    let state: SearchState = {
      bug,
      runs: 0,
      simulated: 0,
      features: 0,
      shrinkAttempts: 0,
      lines: 0,
      done: false,
    };

    for (let runs = 4; !state.done && !state.problem;) {
      this.state.value = state;
      const began = performance.now();
      state = await engine
        .call({ bug, runs })
        .catch((error: Error) => ({ ...state, problem: error.message }));
      if (engine !== this.#engine) return null;
      runs = Math.min(1000, Math.ceil(runs * Math.min(2, targetBatchMs / (performance.now() - began))));
    }
    this.stop();
    return state;
  }

  stop(): void {
    this.#engine?.stop();
    this.#engine = null;
    this.state.value = null;
  }
}

export const bugSearch = new BugSearch();
