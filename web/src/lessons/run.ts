import type { ReadonlySignal } from "@preact/signals";
import type { ComponentChild } from "preact";
import type { Lesson } from "../engine/lesson";

export interface StartOptions {
  /** The changes to play with. By default, the current ones stay. */
  changes?: readonly string[];
  /** Whether to animate the last move. */
  animate?: boolean;
}

/** A lesson in progress. Each track implements it on top of its own engine. */
export interface LessonRun {
  /** What the engine says about the run, or null until it has started. */
  readonly view: ReadonlySignal<Lesson | null>;
  /** Why the last command failed, or "". */
  readonly problem: ReadonlySignal<string>;
  /** The moves so far, or null until the run has started. */
  readonly moves: ReadonlySignal<readonly string[] | null>;
  /** The statements that the lesson's switch and slider have changed. */
  readonly changes?: ReadonlySignal<readonly string[]>;
  /** Starts the lesson, or starts it over, and replays `moves`. If one is invalid, it replays none. */
  start(moves?: readonly string[], options?: StartOptions): Promise<void>;
  /** Abandons unfinished work, because another page is about to use the engine. */
  close?(): void;
  /** Takes back the last move. */
  undo(): Promise<void>;
  /** Renders the figure, with the buttons for the offered moves. */
  stage(): ComponentChild;
  /** Handles a key press, and reports whether the key has a meaning. */
  onKey?(key: string): boolean;
  /** Advances an animation by some milliseconds of real time. */
  tick?(milliseconds: number): void;
  /** Whether the last move is still being animated. */
  readonly playing?: ReadonlySignal<boolean>;
  openInLab?(): Promise<void>;
  /** Grades the run as homework. `reason` says why it does not count, or is "". */
  handIn?(): Promise<{ url: string; reason: string }>;
}
