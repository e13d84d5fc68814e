import { WorkerEngine } from "./client";
import { startService } from "./load";
import type { Service } from "./protocol";
import type { SearchCommand, SearchState } from "./types";

export type SearchEngine = Service<SearchCommand, SearchState>;

/** Starts a Web Worker for the fuzzer and for the levels of the Raft lessons. */
export function newSearchEngine(): SearchEngine {
  return new WorkerEngine(startService("search"));
}
