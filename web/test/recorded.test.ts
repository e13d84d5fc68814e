// A visitor must not be able to tell when the live engine takes over from a recording.
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { startEngine } from "../build/node-engine";
import { finish } from "../src/engine/opening";
import { RecordedEngine, type Recording } from "../src/engine/recorded";

const read = (name: string): Recording => JSON.parse(readFileSync(`engine/recordings/${name}.json`, "utf8"));

/** A live engine that responds only when the test calls `respond`. */
function heldEngine() {
  const commands: unknown[] = [];
  const responders: ((response: object) => void)[] = [];
  const call = (command: unknown) => {
    commands.push(command);
    return new Promise<object>((resolve) => responders.push(resolve));
  };
  const respond = () => {
    for (const [i, resolve] of responders.entries()) resolve({ live: i });
  };
  return { commands, respond, call, stop() {} };
}

/**
 * Returns sequences of commands that cover a recording. Each ends with another transition, and one that skips a move is
 * followed by whatever can come next, because the recorder has only played that move.
 */
function pathsOf({ states }: Recording): unknown[][] {
  const shortest = new Map<number, string[]>([[0, []]]);
  const paths: string[][] = [];
  for (const [state, path] of shortest) {
    for (const [command, [, next]] of Object.entries(states[state] ?? {})) {
      const isNew = !shortest.has(next) && command !== JSON.stringify(finish);
      const isOpening = Object.keys(states[state] ?? {}).length === 1 && next !== state;
      if (isNew || isOpening) shortest.set(next, [...path, command]);
      else paths.push([...path, command, ...Object.keys(states[next] ?? {}).slice(-1)]);
    }
  }
  expect(shortest.size, "all states are reached").toBe(states.length);
  return paths.map((path) => path.map((command) => JSON.parse(command)));
}

/** Compares the frames along every path, as the page puts them together. */
async function replay(recording: Recording, service: "lab" | "search", paths = pathsOf(recording)) {
  const live = startEngine<unknown, object>(service);
  const shown = {};
  for (const path of paths) {
    const recorded = new RecordedEngine(heldEngine(), Promise.resolve(recording));
    const replayed = {};
    for (const command of path) {
      Object.assign(shown, live(command));
      Object.assign(replayed, await recorded.call(command));
      if ("members" in replayed || service === "search")
        expect(replayed, JSON.stringify(path)).toEqual(shown);
    }
  }
}

it.each([
  ["front", "lab", 200],
  ["lab", "lab", 50],
  ["lesson", "search", 40],
] as const)("the recording %s is what the engine does", async (name, service, minPaths) => {
  const recording = read(name);
  expect(pathsOf(recording).length).toBeGreaterThan(minPaths);
  await replay(recording, service);
});

it("notices a recording that differs", async () => {
  const changed = JSON.parse(JSON.stringify(read("lab")).replaceAll("term 2", "term 3"));
  await expect(replay(changed, "lab")).rejects.toThrow("to deeply equal");
});

it("passes every command on, and waits for the live engine once one isn't recorded", async () => {
  const live = heldEngine();
  const states: Recording["states"] = [{ '"a"': [{ recorded: 0 }, 0] }];
  const engine = new RecordedEngine(live, Promise.resolve({ states, values: [true] }));
  expect(await engine.call("a")).toEqual({ recorded: true });
  expect([engine.wouldWait("a"), engine.wouldWait("b"), engine.isWaiting.value]).toEqual([
    false,
    true,
    false,
  ]);

  const responses = [engine.call("b"), engine.call("a")];
  await expect.poll(() => engine.isWaiting.value).toBe(true);
  live.respond();
  expect(await Promise.all(responses)).toEqual([{ live: 1 }, { live: 2 }]);
  expect([live.commands, engine.wouldWait("b"), engine.isWaiting.value]).toEqual([
    ["a", "b", "a"],
    false,
    false,
  ]);
});
