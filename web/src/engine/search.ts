// The fuzzer's engine. It is a module of its own, so that the lab downloads it only when a search starts.
import wasm from "../../engine/search.wasm?url";
import { WorkerEngine } from "./client";
import { locateWasm, startWorkerFor } from "./load";
import type { SearchCommand, SearchState } from "./types";

export type SearchEngine = Pick<WorkerEngine<SearchCommand, SearchState>, "call" | "stop">;

/** Starts the fuzzer in a new Web Worker. */
export function newSearchEngine(): SearchEngine {
  return new WorkerEngine(startWorkerFor(locateWasm("search-wasm", wasm)), () => {});
}
