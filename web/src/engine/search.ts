// The engine of the fuzzer, of experiments, and of the levels in the Raft lessons. The lab downloads it on demand.
import wasm from "../../engine/search.wasm?url";
import { WorkerEngine } from "./client";
import { loadModule, startWorker } from "./load";
import type { SearchCommand, SearchState } from "./types";

export type SearchEngine = Pick<WorkerEngine<SearchCommand, SearchState>, "call" | "stop">;

/** Starts the engine in a new Web Worker. Experiments have their own commands C and responses R. */
export function newSearchEngine<C = SearchCommand, R = SearchState>(): WorkerEngine<C, R> {
  return new WorkerEngine(startWorker(loadModule("search", wasm)));
}
