import { describe, expect, it } from "vitest";
import type { Engine } from "../src/engine/client";
import type { Command, Frame, SearchState } from "../src/engine/types";
import { BugSearch } from "../src/lab/verdict/bug-search";
import { frame } from "./fixture";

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
function searchEngine(slices: number, commands: Command[] = []): Engine {
  let runs = 0;
  return {
    call(command: Command): Promise<Frame> {
      commands.push(command);
      runs += command.events ?? 0;
      const done = commands.length >= slices;
      const search = {
        ...initialState,
        runs,
        done,
        ...(done && { property: "ElectionSafety", scenario: "castaway 1\n" }),
      };
      return Promise.resolve({ ...frame, search });
    },
    stop() {},
  };
}

describe("search", () => {
  it("sends batches until a failing run is found", async () => {
    const search = new BugSearch();
    const commands: Command[] = [];
    await search.start("b", () => searchEngine(3, commands));
    expect(commands.map((c) => [c.kind, c.text])).toEqual(Array(3).fill(["searchBug", "b"]));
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
    const never: Engine = { call: () => new Promise(() => {}), stop };
    void search.start("b", () => never);
    search.stop();
    expect(stopped).toBe(true);
    expect(search.running.value).toBe(false);
    expect(search.state.value?.runs).toBe(0);
  });

  it("reports engine errors", async () => {
    const search = new BugSearch();
    const problem = { line: 0, column: 0, text: "there is no bug b" };
    await search.start("b", () => ({ call: () => Promise.resolve({ ...frame, problem }), stop() {} }));
    expect(search.problem.value).toBe("there is no bug b");
    await search.start("b", () => ({ call: () => Promise.reject(new Error("out of memory")), stop() {} }));
    expect(search.problem.value).toBe("out of memory");
    expect(search.running.value).toBe(false);
  });
});
