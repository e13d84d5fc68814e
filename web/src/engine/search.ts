// The engine of the fuzzer, and of the levels in the Raft lessons. The lab downloads it only for a search.
import wasm from "../../engine/search.wasm?url";
import { WorkerEngine } from "./client";
import { loadModule, startWorker } from "./load";
import type { SearchCommand, SearchState } from "./types";

export type SearchEngine = Pick<WorkerEngine<SearchCommand, SearchState>, "call" | "stop">;

/** Starts the fuzzer in a new Web Worker. */
export function newSearchEngine(): SearchEngine {
  return new WorkerEngine(startWorker(loadModule("search", wasm)));
}
