// The commands with which pages begin. The recorder sends the same ones, so this file must also load in Node.
import type { Level, Query } from "./level";
import type { Command, Move, SearchCommand, ViewOptions } from "./types";

export const newCluster: Command = { kind: "example", text: "5" };

/** A fault hits what is on the screen, unless it `finishes` the move in progress first. */
export const moveCommand = (move: Move, finishes: boolean): Command => ({ kind: "move", move, finishes });

export const finish: Command = { kind: "finish" };

/** What the front page does before the visitor's first click. */
export const frontOpening = [
  newCluster,
  moveCommand({ kind: "type", client: "Ann", text: "etcdctl put lunch pizza" }, true),
  finish,
];

/** The parts of a frame that the lab's first view needs. */
export const clusterView: Required<ViewOptions> = {
  store: 0,
  spaceTime: false,
  details: false,
  logTable: false,
  scenario: false,
};

/** Asks for the view of a lesson after some moves. */
export const levelCommand = (level: Level, query: Query): SearchCommand => ({
  bug: "",
  runs: 0,
  play: { level, query },
});
