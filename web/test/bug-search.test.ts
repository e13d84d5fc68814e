import { describe, expect, it } from "vitest";
import type { SearchEngine } from "../src/engine/search";
import type { SearchCommand, SearchState } from "../src/engine/types";
import { BugSearch } from "../src/lab/verdict/bug-search";

const initialState: SearchState = {
  bug: "b",
  runs: 0,
  simulated: 0,
  features: 0,
  shrinkAttempts: 0,
  lines: 0,
  done: false,
};

/** Returns a fake engine whose search succeeds after the given number of commands. */
function searchEngine(slices: number, commands: SearchCommand[] = []): SearchEngine {
  let runs = 0;
  return {
    call(command: SearchCommand): Promise<SearchState> {
      commands.push(command);
      runs += command.runs;
      const done = commands.length >= slices;
      const search = {
        ...initialState,
        runs,
        done,
        ...(done && { property: "ElectionSafety", scenario: "castaway 1\n" }),
      };
      return Promise.resolve(search);
    },
    stop() {},
  };
}

describe("search", () => {
  it("sends batches until a failing run is found", async () => {
    const search = new BugSearch();
    const commands: SearchCommand[] = [];
    await search.start("b", () => searchEngine(3, commands));
    expect(commands.map((c) => c.bug)).toEqual(["b", "b", "b"]);
    expect(search.state.value?.scenario).toBe("castaway 1\n");
    expect(search.running.value).toBe(false);
    expect(search.problem.value).toBe("");
  });

  it("stops without waiting for the pending response", async () => {
    const search = new BugSearch();
    let stopped = false;
    const stop = () => {
      stopped = true;
    };
    const never: SearchEngine = { call: () => new Promise(() => {}), stop };
    void search.start("b", () => never);
    search.stop();
    expect(stopped).toBe(true);
    expect(search.running.value).toBe(false);
    expect(search.state.value?.runs).toBe(0);
  });

  it("reports engine errors", async () => {
    const search = new BugSearch();
    const failure = { ...initialState, problem: "there is no bug b" };
    await search.start("b", () => ({ call: () => Promise.resolve(failure), stop() {} }));
    expect(search.problem.value).toBe("there is no bug b");
    await search.start("b", () => ({ call: () => Promise.reject(new Error("out of memory")), stop() {} }));
    expect(search.problem.value).toBe("out of memory");
    expect(search.running.value).toBe(false);
  });
});
