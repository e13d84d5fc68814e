// Usage: node build/recorder.ts DIR
//
// Writes the engine's responses to a visitor's first commands on the front page, in the lab, and in lesson 1. See
// src/engine/recorded.ts for how the pages use them.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { FrameUpdate } from "../src/engine/client.ts";
import {
  clusterView,
  finish,
  frontOpening,
  levelCommand,
  moveCommand,
  newCluster,
} from "../src/engine/opening.ts";
import { encodeCommand } from "../src/engine/protocol.ts";
import type { Page } from "../src/engine/raft-page.ts";
import type { Recording } from "../src/engine/recorded.ts";
import type { Command, Frame, SearchCommand, SearchState } from "../src/engine/types.ts";
import { startEngine } from "./node-engine.ts";

class Recorder {
  readonly #states: Recording["states"] = [{}];
  /** The index of each value, by its JSON. */
  readonly #values = new Map<string, number>();

  /** Adds the response to a command in a state, and returns the next state, which is a new one by default. */
  add(from: number, command: unknown, response: object, to = this.#states.push({}) - 1): number {
    const fields = Object.entries(response).map(([field, value]) => [
      field,
      this.#indexOf(JSON.stringify(value)),
    ]);
    Object.assign(this.#states[from] ?? {}, { [encodeCommand(command)]: [Object.fromEntries(fields), to] });
    return to;
  }

  #indexOf(json: string): number {
    if (!this.#values.has(json)) this.#values.set(json, this.#values.size);
    return this.#values.get(json) as number;
  }

  toJSON(): Recording {
    return { states: this.#states, values: [...this.#values.keys()].map((json) => JSON.parse(json)) };
  }
}

/** Returns the moves to record in a frame, which the visitor has reached with `earlier`. */
type Choices = (frame: Frame, earlier: Command[]) => Command[];

/** Records an opening, and then each of the visitor's choices as it plays out or is skipped to its end. */
function recordRun(opening: Command[], choices: Choices): Recorder {
  const recorder = new Recorder();
  const call = startEngine<Command, FrameUpdate>("lab");
  let frame = {} as Frame;

  const send = (command: Command): FrameUpdate => {
    const update = call(command);
    if (update.result.isPending || update.result.problem)
      throw new Error(`can't record ${encodeCommand(command)}`);
    frame = { ...frame, ...update };
    return update;
  };

  /** Records the choices in a state between two moves, which `path` leads to. */
  const explore = (state: number, path: Command[], earlier: Command[]): void => {
    path.forEach(send);
    recorder.add(state, finish, send(finish), state);

    for (const move of choices(frame, earlier)) {
      path.forEach(send);
      let at = recorder.add(state, move, send(move));
      const beats: [state: number, frame: Frame][] = [];
      while (frame.beat.kind === "move") {
        const play: Command = { kind: "play", time: frame.beat.until };
        beats.push([at, frame]);
        at = recorder.add(at, play, send(play));
      }

      // Skipping ends where playing does. test/recorded.test.ts checks that for every beat.
      for (const [beat, before] of beats) recorder.add(beat, finish, changes(before, frame), at);
      explore(at, [...path, move, finish], [...earlier, move]);
    }
  };

  const opened = opening.reduce((state, command) => recorder.add(state, command, send(command)), 0);
  explore(opened, opening, []);
  return recorder;
}

/** Returns the update that leads from one frame to another, without a result. */
function changes(before: Frame, after: Frame): FrameUpdate {
  const changed = Object.entries(after).filter(
    ([field, value]) => !isDeepStrictEqual(value, before[field as "time"]),
  );
  return { ...Object.fromEntries(changed), result: {} };
}

const act = (text: string) => moveCommand({ kind: "move", text }, false);

/** Any two clicks, and the main button until it has restarted the members. */
const frontChoices: Choices = ({ members }, earlier) => {
  const isOnlyButton = earlier.every((command) => command.move?.text === "crash leader");
  if (earlier.length >= 2)
    return isOnlyButton ? [act(earlier.length === 2 ? "crash leader" : "restart")] : [];
  return ["crash leader", ...members.map((m) => `${m.role === "down" ? "restart" : "crash"} ${m.name}`)].map(
    act,
  );
};

/** The first items on each client's card and in each member's menu. */
const labChoices: Choices = ({ cards, members }, earlier) => {
  if (earlier.length > 0) return [];
  const commands = cards.flatMap(({ client, dish }) =>
    [`put lunch ${dish}`, "get lunch"].map((text) =>
      moveCommand({ kind: "type", client, text: `etcdctl ${text}` }, true),
    ),
  );
  return [...commands, ...members.flatMap(({ name }) => [act(`crash ${name}`), act(`isolate ${name}`)])];
};

/** Records any two moves in a lesson's dare. A query has all the moves so far, so there is only one state. */
function recordLesson({ runs: [dare] }: Page): Recorder {
  const recorder = new Recorder();
  const call = startEngine<SearchCommand, SearchState>("search");
  const explore = (moves: string[]): void => {
    if (!dare?.level) throw new Error("the lesson has no level");
    const command = levelCommand(dare.level, { moves, isReplay: false });
    const response = call(command);
    recorder.add(0, command, response, 0);
    if (moves.length < 2) for (const offer of response.played?.offers ?? []) explore([...moves, offer]);
  };
  explore([]);
  return recorder;
}

const firstLesson = JSON.parse(
  readFileSync(new URL("../engine/lessons/01-two-answers.json", import.meta.url), "utf8"),
);
const recordings = {
  front: recordRun(frontOpening, frontChoices),
  lab: recordRun([{ kind: "setView", view: clusterView }, newCluster], labChoices),
  lesson: recordLesson(firstLesson),
};
for (const [name, recording] of Object.entries(recordings))
  writeFileSync(join(process.argv[2] ?? "", `${name}.json`), JSON.stringify(recording));
