import { batch, signal } from "@preact/signals";
import type { Engine } from "../../engine/client";
import { merge } from "../../engine/merge";
import type { Command, Frame, MarkKind, Problem, ViewOptions } from "../../engine/types";
import type { Live } from "../../lab/state/live-cluster";
import { defaultSpeed, fastest } from "../time";
import { Pace, type Step, Stride, turns } from "./pacing";
import { RenderScheduler } from "./scheduler";

/** What the engine needs to restore a run. */
export interface SavedRun {
  /** The run with all its branches, in the engine's own format. */
  run: string;
  /** The playhead, and how far the branches were simulated. */
  time: number;
  events: number;
  heads: number[];
  /** The number of events of each branch. Runs saved by older versions don't have it. */
  counts?: number[];
}

/** A command that waits for the engine, and the callback for its result. */
interface QueuedCommand {
  command: Command;
  done: (answer: Answer) => void;
}

/** The result of a command: the new frame, or why it failed. */
interface Answer {
  frame: Frame | null;
  problem: Problem | undefined;
}

/** The engine simulates at most this many events for one find command. */
const findBudget = 20_000;
/** A restore that takes longer than this shows a progress message. */
const patience = 500;
/** The maximum number of find commands for one key press. */
const mostFinds = 40;
/** The speed limit for skipping idle time, in simulated seconds per second. It keeps the skip visible. */
const quickest = 1;

/**
 * Up to this speed, playback holds for keyEventHoldMs after each key event, so that the user sees the
 * change.
 */
const readable = 1 / 20;
const breath = 1500;

/** Why playback stopped on its own: the scenario ended, or the simulation can't advance. */
export type Halt = "" | "end" | "still";

/**
 * The playhead. It sends commands to the engine, one at a time, and holds the
 * newest frame. While playing, each tick moves the time forward, unless the
 * engine is still busy.
 */
export class Player {
  readonly frame = signal<Frame | null>(null);
  readonly playing = signal(false);
  readonly speed = signal(defaultSpeed);
  /** Whether playback accelerates while the cluster is idle. */
  readonly hurry = signal(true);
  /** Why playback stopped on its own, "" if it has not. */
  readonly halt = signal<Halt>("");
  /** Whether restoring a saved run is taking long enough to show a progress message. */
  readonly restoring = signal(false);
  /** The live cluster that the player mirrors, or null. */
  readonly live = signal<Live | null>(null);
  /** Whether the playhead tracks the live cluster's current time. */
  readonly present = signal(false);
  /** Decides which panel shows a new frame when. */
  readonly scheduler = new RenderScheduler();
  /** Why the engine has stopped, "" while it runs. */
  readonly dead = signal("");
  /** The link to the run in which the engine has panicked, starting with "#"; "" if there is none. */
  readonly panicLink = signal("");

  /** Starts another engine, for work that must not disturb this one. */
  readonly newEngine: () => Engine;
  readonly #pace = new Pace();
  readonly #stride = new Stride();
  #engine: Engine;
  #queue: QueuedCommand[] = [];
  #busy = false;
  #lastScenario = "";
  #look: ViewOptions | null = null;
  /** Counts user commands, so that a long seek can detect that it has been superseded. */
  #requests = 0;
  /** When the current command was sent, null if there is none. */
  #asked: number | null = null;
  /** The simulated times at which playback of the scenario starts and stops. */
  #start = 0;
  #end = Number.POSITIVE_INFINITY;
  /** The simulated time at which playTo pauses. */
  #until = Number.POSITIVE_INFINITY;

  constructor(newEngine: () => Engine) {
    this.newEngine = newEngine;
    this.#engine = newEngine();
    this.playing.subscribe((playing) => {
      const frame = this.frame.peek();
      if (frame && !playing) this.scheduler.all(frame);
    });
  }

  /** Starts a scenario from its beginning. If that fails, it returns the reason and keeps the previous run. */
  open(text: string): Promise<Problem | undefined> {
    return this.#begin({ kind: "open", text });
  }

  /** Starts the run of a link, like open. */
  openLink(text: string): Promise<Problem | undefined> {
    return this.#begin({ kind: "openLink", text });
  }

  /** Restores a saved run with its playhead, like open. */
  restore({ run, time, events, heads, counts = [] }: SavedRun): Promise<Problem | undefined> {
    return this.#begin({ kind: "restore", text: run, time, events, heads, counts });
  }

  /** Like open, but starts from the first update of a live cluster and tracks its current time. */
  async follow(live: Live, text: string, hash: string): Promise<Problem | undefined> {
    const problem = await this.#begin({ kind: "follow", text, hash, seekToEnd: true });
    if (problem) return problem;
    this.live.value = live;
    this.toPresent();
    return this.extend("", "");
  }

  /** Appends an update to the live run. The playhead moves along if it is at the live edge. */
  async extend(text: string, hash: string): Promise<Problem | undefined> {
    let { frame, problem } = await this.ask({ kind: "extend", text, hash, seekToEnd: this.present.value });
    while (frame?.seeking && !problem && this.live.value) {
      ({ frame, problem } = await this.ask({ kind: "extend", seekToEnd: this.present.value }));
    }
    return problem;
  }

  async #begin(command: Command): Promise<Problem | undefined> {
    if (this.dead.value !== "") this.#revive();
    let { frame, problem } = await this.ask(command);
    const began = performance.now();
    while (frame?.restoring) {
      this.restoring.value = performance.now() - began > patience;
      ({ frame, problem } = await this.ask({ kind: "restore" }));
    }
    this.restoring.value = false;
    if (problem) return problem;
    this.live.value = null;
    this.present.value = false;
    this.#start = frame?.start ?? 0;
    this.#end = frame?.end ?? Number.POSITIVE_INFINITY;
    this.#lastScenario = (command.kind === "open" ? command.text : frame?.scenario) ?? "";
    // Carry the frame options over to the new run.
    if (this.#look) void this.look(this.#look);
    return undefined;
  }

  /** Replaces the text of the scenario and keeps the playhead. */
  edit(text: string): Promise<Problem | undefined> {
    return this.#send({ kind: "edit", text });
  }

  /**
   * Seeks to a time that may not be simulated yet, using as many commands as necessary. Another user
   * command cancels it.
   */
  async arrive(time: number): Promise<void> {
    const request = ++this.#requests;
    for (let more = true; more && request === this.#requests; ) {
      const { frame, problem } = await this.ask({ kind: "seek", time });
      more = !problem && frame?.seeking === true;
    }
  }

  /** Starts a new engine after the old one has stopped, and opens the live cluster or the last scenario again. */
  async restart(): Promise<Problem | undefined> {
    if (await this.live.value?.open()) return undefined;
    return this.open(this.#lastScenario);
  }

  /** When the current command was sent, as in performance.now; null if there is none. */
  get waitsSince(): number | null {
    return this.#asked;
  }

  /** Terminates the engine, for example because it is unresponsive. */
  stop(reason: string): void {
    this.#engine.stop();
    this.#died(reason);
  }

  /** Plants a bug, or removes it if the name is "", and starts the run again. */
  plant(bug: string): Promise<Problem | undefined> {
    return this.#send({ kind: "plant", text: bug });
  }

  /**
   * Performs an action, given in scenario syntax, at the playhead. In a live run, the cluster performs it.
   */
  act(text: string): Promise<Problem | undefined> {
    return this.live.value?.act(text) ?? this.#send({ kind: "act", text });
  }

  undo(): Promise<Problem | undefined> {
    return this.#send({ kind: "undo" });
  }

  redo(): Promise<Problem | undefined> {
    return this.#send({ kind: "redo" });
  }

  /** Moves the playhead. A new seek replaces those that still wait. */
  seek(time: number): Promise<Problem | undefined> {
    this.present.value = false;
    this.#dropWaiting("seek");
    return this.#send({ kind: "seek", time: Math.max(0, Math.round(time)) });
  }

  /** Moves by single events and pauses. */
  step(events: number): Promise<Problem | undefined> {
    this.pause();
    return this.#send({ kind: "step", events });
  }

  /** Moves by a duration, which may be negative, and pauses. */
  nudge(duration: number): Promise<Problem | undefined> {
    this.pause();
    if (duration > 0) return this.#send({ kind: "advance", time: duration });
    return this.seek((this.frame.value?.time ?? 0) + duration);
  }

  /** Moves to the next or previous mark of a kind and pauses. */
  async find(mark: MarkKind, direction: 1 | -1): Promise<Problem | undefined> {
    this.pause();
    for (let tries = 0; tries < mostFinds; tries++) {
      const before = this.frame.value?.events ?? 0;
      const problem = await this.#send({ kind: "find", mark, events: direction });
      const went = (this.frame.value?.events ?? 0) - before;
      // If the engine did not exhaust its budget, it found the mark.
      if (problem || went < findBudget || this.playing.value || this.#queue.length > 0) return problem;
    }
    return undefined;
  }

  /** Moves to the first violation and pauses. */
  showViolation(): Promise<Problem | undefined> {
    this.pause();
    return this.#send({ kind: "showViolation" });
  }

  /** Switches to another branch and keeps the time. */
  switchTo(branch: number): Promise<Problem | undefined> {
    return this.#send({ kind: "switch", branch });
  }

  drop(branch: number): Promise<Problem | undefined> {
    return this.#send({ kind: "drop", branch });
  }

  /** Compares the current branch with another one; -1 ends the comparison. */
  compare(branch: number): Promise<Problem | undefined> {
    return this.#send({ kind: "compare", branch });
  }

  /** Selects the optional data in future frames. Replaces any selection that is still queued. */
  look(look: ViewOptions): Promise<Problem | undefined> {
    this.#look = look;
    this.#dropWaiting("setView");
    return this.#send({ kind: "setView", view: look });
  }

  /** Queues a command for the engine and resolves with its result. */
  ask(command: Command): Promise<Answer> {
    return new Promise((done) => {
      this.#queue.push({ command, done });
      void this.#work();
    });
  }

  play(): void {
    this.playTo(Number.POSITIVE_INFINITY);
  }

  /** Plays up to a time, skipping idle periods, and pauses exactly there. */
  playTo(time: number): void {
    this.#until = time;
    this.halt.value = "";
    this.playing.value = true;
  }

  /** Jumps to the live cluster's current time and keeps tracking it. */
  toPresent(): void {
    this.play();
    this.present.value = true;
  }

  /** Whether playTo(time) is in progress. */
  playsTo(time: number): boolean {
    return this.playing.value && this.#until === time;
  }

  /** Seeks to the scenario's suggested start time. */
  toStart(): Promise<void> {
    return this.arrive(this.#start);
  }

  pause(): void {
    this.present.value = false;
    this.playing.value = false;
  }

  toggle(): void {
    if (this.playing.value) this.pause();
    else this.play();
  }

  /** Whether idle time is being skipped. playTo always skips it. */
  get #hurries(): boolean {
    return this.hurry.value || this.#until < Number.POSITIVE_INFINITY;
  }

  /** Moves the time forward while playing. The argument is how much real time has passed. */
  tick(milliseconds: number): void {
    const frame = this.frame.value;
    if (!frame || !this.playing.value || this.present.value || this.#busy || this.dead.value !== "") return;
    const speed = this.speed.value;
    const step =
      speed === fastest
        ? { time: this.#stride.length, calm: false }
        : this.#pace.step(frame.messages, milliseconds, speed, this.#hurries ? quickest : 0);
    if (step.time > 0) void this.#advance(frame, step, speed === fastest);
  }

  /**
   * Advances by one step. Pauses at the target of playTo, at the end of the scenario, or if the simulation
   * can't advance. If measured is set, the duration of the call tunes the next step.
   */
  async #advance(from: Frame, { time, calm }: Step, measured: boolean): Promise<void> {
    const stop = Math.min(...[this.#until, this.#end].filter((t) => t > from.time));
    const began = performance.now();
    const { frame, problem } = await this.ask({
      kind: "advance",
      time: Math.min(time, stop - from.time),
      ...(calm && { stopAtActivity: true }),
    });
    if (!frame || problem) return;
    if (measured) this.#stride.learn(performance.now() - began);
    if (!this.playing.value) return;
    const moved = frame.time > from.time || frame.events > from.events || frame.seeking;
    if (this.#hurries && this.speed.value <= readable && turns(from, frame)) {
      this.#pace.rest(breath);
      this.scheduler.all(frame);
    }
    if (this.live.value?.ended.value === "" && frame.time >= frame.head) {
      this.toPresent();
      return;
    }
    if (moved && frame.time !== stop) return;
    this.pause();
    if (!moved) this.halt.value = "still";
    else if (stop !== this.#until) this.halt.value = "end";
  }

  /** Drops the waiting commands of a kind. */
  #dropWaiting(kind: Command["kind"]): void {
    const dropped = this.#queue.filter((o) => o.command.kind === kind);
    this.#queue = this.#queue.filter((o) => o.command.kind !== kind);
    for (const queued of dropped) queued.done({ frame: this.frame.value, problem: undefined });
  }

  async #send(command: Command): Promise<Problem | undefined> {
    if (command.kind !== "setView") {
      this.#requests++;
      this.halt.value = "";
    }
    return (await this.ask(command)).problem;
  }

  async #work(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    for (let queued = this.#queue.shift(); queued; queued = this.#queue.shift()) {
      queued.done(await this.#run(queued.command));
    }
    this.#busy = false;
  }

  async #run(command: Command): Promise<Answer> {
    const engine = this.#engine;
    this.#asked = performance.now();
    try {
      const response = await engine.call(command);
      if (response.panicked) {
        this.panicLink.value = response.link ?? "";
        this.stop(response.problem?.text ?? "panic");
        return { frame: null, problem: response.problem };
      }
      const frame = merge(this.frame.value, response);
      if (frame.problem) this.#refused(command, frame.problem);
      // If the first scenario has an error, there is nothing to show.
      if (frame.members.length > 0) this.#show(frame, command);
      return { frame, problem: frame.problem };
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (engine === this.#engine) this.#died(reason);
      return { frame: null, problem: { line: 0, column: 0, text: reason } };
    } finally {
      this.#asked = null;
    }
  }

  #show(frame: Frame, { kind }: Command): void {
    batch(() => {
      this.frame.value = frame;
      if (this.playing.peek() && (kind === "advance" || kind === "extend")) this.scheduler.next(frame);
      else this.scheduler.all(frame);
    });
  }

  #refused(command: Command, problem: Problem): void {
    if (command.kind === "advance") this.playing.value = false;
    if (!this.frame.value) this.#died(problem.text);
  }

  #died(reason: string): void {
    this.playing.value = false;
    this.dead.value ||= reason; // keep the first error: queued commands then fail with less specific ones
  }

  #revive(): void {
    this.#engine.stop();
    this.#engine = this.newEngine();
    this.dead.value = "";
    this.panicLink.value = "";
  }
}
