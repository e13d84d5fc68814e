import { batch, type ReadonlySignal, signal } from "@preact/signals";
import type { Engine } from "../../engine/client";
import { merge } from "../../engine/merge";
import type { Command, Frame, MarkKind, Problem, ViewOptions } from "../../engine/types";
import { defaultSpeed, maxSpeed } from "../time";
import { AdaptiveStep, hasMilestone, maxTickMs, Pacer, type PlaybackStep } from "./pacing";
import { RenderScheduler } from "./scheduler";

/** A serialized simulation run and its playback position, from which the engine can restore both. */
export interface SavedRun {
  /** The run and all its branches (alternative continuations), serialized by the simulator. */
  run: string;
  /** The playback position, in simulated nanoseconds. */
  time: number;
  /** The number of simulator events executed up to the playback position. */
  events: number;
  /** For each branch (alternative continuation) of the run, the latest time simulated, in nanoseconds. */
  heads: number[];
  /** The number of simulator events in each branch (alternative continuation) of the run. */
  counts: number[];
}

/** A connection to a running `castaway cluster` process, whose simulation is replayed in the browser. */
export interface LiveSource {
  /** Why the connection ended, "" while it is open. */
  readonly endReason: ReadonlySignal<string>;
  /** Starts replaying the running cluster in the browser, and reports whether that succeeded. */
  open(): Promise<boolean>;
  /** Sends the action `text`, such as "crash S2", to the running cluster. Resolves with the error, if any. */
  act(text: string): Promise<Problem | undefined>;
  /** Disconnects from the running cluster, and opens its history so far as an editable scenario. */
  detach(): Promise<void>;
}

/** A command waiting to be sent to the simulator, and the callback for its result. */
interface QueuedCommand {
  command: Command;
  done: (result: CommandResult) => void;
}

/** The result of a simulator command: the new simulation state (`frame`) and any error (`problem`). */
interface CommandResult {
  frame: Frame | null;
  problem: Problem | undefined;
}

/** Playback makes up for a delay of at most this length. */
const maxOwedMs = 1000;

/** If restoring an autosaved run takes longer than this, the UI shows a progress message. */
const slowRestoreMs = 500;

/** The speed limit for skipping idle time, in simulated seconds per second. It keeps the skip visible. */
const maxIdleSpeed = 1;

/**
 * The highest speed, in simulated seconds per second, at which playback briefly freezes after an election,
 * crash or partition.
 */
const maxSpeedWithHolds = 1 / 20;

/** How long playback freezes after an election, crash or partition, so that the user notices it. */
const milestoneHoldMs = 1500;

/**
 * Why playback stopped on its own: the scenario ended ("end"), or the simulation can't advance ("still").
 */
type HaltReason = "" | "end" | "still";

/**
 * Controls playback of a simulation. It sends commands to the engine, one at a time, and publishes the
 * newest frame. Methods that return a Problem resolve with undefined on success.
 */
export class Player {
  /** The simulation state at the playback position, or null until a run is open. */
  readonly frame = signal<Frame | null>(null);
  readonly playing = signal(false);
  /** The playback speed, in simulated seconds per real second. */
  readonly speed = signal(defaultSpeed);
  /** Whether playback accelerates while the cluster is idle. */
  readonly skipIdle = signal(true);
  /** Why playback stopped on its own, "" if it has not. */
  readonly haltReason = signal<HaltReason>("");
  /** Whether restoring a saved run is taking long enough to show a progress message. */
  readonly restoring = signal(false);
  /** The `castaway cluster` process whose run is being replayed, or null if the run is local. */
  readonly live = signal<LiveSource | null>(null);
  /** Whether playback follows a connected `castaway cluster` process in real time. */
  readonly atLiveEdge = signal(false);
  /** Throttles the rendering of panels during playback. */
  readonly scheduler = new RenderScheduler();
  /** The error that terminated the simulator, or "" while the simulator is running. */
  readonly fatalError = signal("");
  /** After a simulator panic, a URL fragment ("#…") that encodes the run for a bug report. Otherwise "". */
  readonly panicLink = signal("");

  /** Creates a simulator, to replace one that has stopped. */
  readonly #newEngine: () => Engine;
  readonly #pacer = new Pacer();
  readonly #fastestStep = new AdaptiveStep();
  #engine: Engine;
  #queue: QueuedCommand[] = [];
  #busy = false;
  /** The real time that has passed, but has not been played yet. */
  #owedMs = 0;
  #lastScenario = "";
  #viewOptions: ViewOptions | null = null;
  /** Counts user commands, so that a long seek can detect that it has been superseded. */
  #userCommandCount = 0;
  /** When the pending simulator command was sent, per performance.now(); null if none is pending. */
  #sentAt: number | null = null;
  /** The simulated time at which the scenario suggests starting playback, in nanoseconds. */
  #startTime = 0;
  #endTime = Number.POSITIVE_INFINITY;
  /** The simulated time at which playback pauses automatically, or Infinity if there is none. */
  #pauseAt = Number.POSITIVE_INFINITY;

  constructor(newEngine: () => Engine) {
    this.#newEngine = newEngine;
    this.#engine = newEngine();
    this.playing.subscribe((playing) => {
      const frame = this.frame.peek();
      if (frame && !playing) this.scheduler.renderAll(frame);
    });
  }

  /** Opens the scenario `text` at time 0. On failure, returns the problem and keeps the previous run. */
  open(text: string): Promise<Problem | undefined> {
    return this.#openRun({ kind: "open", text });
  }

  /** Opens the run encoded in the share link `text`. On failure, keeps the previous run. */
  openLink(text: string): Promise<Problem | undefined> {
    return this.#openRun({ kind: "openLink", text });
  }

  /** Restores a saved run and its playback position. On failure, keeps the previous run. */
  restore({ run, time, events, heads, counts }: SavedRun): Promise<Problem | undefined> {
    return this.#openRun({ kind: "restore", text: run, time, events, heads, counts });
  }

  /**
   * Starts replaying the `castaway cluster` process behind the connection `live`. `text` is a scenario with
   * the cluster's inputs so far. Replaying them must produce the event hash `hash`.
   */
  async openLive(live: LiveSource, text: string, hash: string): Promise<Problem | undefined> {
    const problem = await this.#openRun({ kind: "follow", text, hash, seekToEnd: true });
    if (problem) return problem;
    this.live.value = live;
    this.goLive();
    return this.extendLive("", "");
  }

  /**
   * Replays `text`, the newest inputs of the connected `castaway cluster` process. The replay must produce
   * the event hash `hash`. The playback position advances if it is following the cluster in real time.
   */
  async extendLive(text: string, hash: string): Promise<Problem | undefined> {
    let { frame, problem } = await this.request({
      kind: "extend",
      text,
      hash,
      seekToEnd: this.atLiveEdge.value,
    });
    while (frame?.seeking && !problem && this.live.value) {
      ({ frame, problem } = await this.request({ kind: "extend", seekToEnd: this.atLiveEdge.value }));
    }
    return problem;
  }

  /** Sends `command`, which loads a new run into the simulator, and resets the playback state on success. */
  async #openRun(command: Command): Promise<Problem | undefined> {
    if (this.fatalError.value !== "") this.#replaceEngine();
    let { frame, problem } = await this.request(command);
    const startedAt = performance.now();
    while (frame?.restoring) {
      this.restoring.value = performance.now() - startedAt > slowRestoreMs;
      ({ frame, problem } = await this.request({ kind: "restore" }));
    }
    this.restoring.value = false;
    if (problem) return problem;
    this.live.value = null;
    this.atLiveEdge.value = false;
    this.#startTime = frame?.start ?? 0;
    this.#endTime = frame?.end ?? Number.POSITIVE_INFINITY;
    this.#lastScenario = (command.kind === "open" ? command.text : frame?.scenario) ?? "";
    // Resend the UI's selection of member, revision and time window, so that it applies to the new run.
    if (this.#viewOptions) void this.setView(this.#viewOptions);
    return undefined;
  }

  /** Replaces the scenario with `text`, and keeps the playback position. */
  edit(text: string): Promise<Problem | undefined> {
    return this.#send({ kind: "edit", text });
  }

  /**
   * Seeks to `time`, in simulated nanoseconds, simulating further if the run has not reached that time yet.
   * A later user command cancels the seek.
   */
  async simulateTo(time: number): Promise<void> {
    const request = ++this.#userCommandCount;
    for (let more = true; more && request === this.#userCommandCount; ) {
      const { frame, problem } = await this.request({ kind: "seek", time });
      more = !problem && frame?.seeking === true;
    }
  }

  /**
   * Restarts the simulator after a fatal error. Reconnects to the `castaway cluster` process if there is
   * one, and otherwise reopens the last scenario.
   */
  async restart(): Promise<Problem | undefined> {
    if (await this.live.value?.open()) return undefined;
    return this.open(this.#lastScenario);
  }

  /** When the pending simulator command was sent, per performance.now(); null if none is pending. */
  get pendingSince(): number | null {
    return this.#sentAt;
  }

  /** Terminates the engine, for example because it is unresponsive. */
  stop(reason: string): void {
    this.#engine.stop();
    this.#onFatalError(reason);
  }

  /** Restarts the run with the named bug injected, or without a bug if `bug` is "". */
  injectBug(bug: string): Promise<Problem | undefined> {
    return this.#send({ kind: "inject", text: bug });
  }

  /**
   * Applies the action `text`, such as "crash S2", at the playback position. If a `castaway cluster`
   * process is connected, the action is sent to that process instead.
   */
  act(text: string): Promise<Problem | undefined> {
    return this.live.value?.act(text) ?? this.#send({ kind: "act", text });
  }

  /** Undoes the user's last change to the run, such as an injected fault. */
  undo(): Promise<Problem | undefined> {
    return this.#send({ kind: "undo" });
  }

  /** Reapplies the most recently undone change to the run. */
  redo(): Promise<Problem | undefined> {
    return this.#send({ kind: "redo" });
  }

  /** Moves the playhead to `time`, in simulated nanoseconds. Replaces any seek that is still queued. */
  seek(time: number): Promise<Problem | undefined> {
    this.atLiveEdge.value = false;
    this.#dropQueued("seek");
    return this.#send({ kind: "seek", time: Math.max(0, Math.round(time)) });
  }

  /** Pauses, and moves the playhead by `events` simulator events; backwards if negative. */
  step(events: number): Promise<Problem | undefined> {
    this.pause();
    return this.#send({ kind: "step", events });
  }

  /** Pauses, and moves the playhead by `duration` simulated nanoseconds; backwards if negative. */
  seekBy(duration: number): Promise<Problem | undefined> {
    this.pause();
    if (duration > 0) return this.#send({ kind: "advance", time: duration });
    return this.seek((this.frame.value?.time ?? 0) + duration);
  }

  /**
   * Pauses, and seeks to the next (1) or previous (-1) event of the kind `mark`, such as an election. If
   * there is none, the playhead stays. Playing or a later user command cancels a long search.
   */
  async find(mark: MarkKind, direction: 1 | -1): Promise<Problem | undefined> {
    this.pause();
    this.haltReason.value = "";
    const request = ++this.#userCommandCount;
    const origin = this.frame.value?.time ?? 0;

    let result = await this.request({ kind: "find", mark, events: direction });
    while (
      result.frame?.seeking &&
      !result.problem &&
      request === this.#userCommandCount &&
      !this.playing.value
    ) {
      result = await this.request({
        kind: "find",
        mark,
        events: direction,
        time: result.frame.time - origin,
      });
    }
    return result.problem;
  }

  /** Pauses, and seeks to the run's first violation of a correctness property. */
  showViolation(): Promise<Problem | undefined> {
    this.pause();
    return this.#send({ kind: "showViolation" });
  }

  /** Switches to the run's alternative continuation with ID `branch`, keeping the playback position. */
  switchTo(branch: number): Promise<Problem | undefined> {
    return this.#send({ kind: "switch", branch });
  }

  /** Deletes the branch (alternative continuation of the run) with ID `branch`. */
  deleteBranch(branch: number): Promise<Problem | undefined> {
    return this.#send({ kind: "drop", branch });
  }

  /** Compares the run's current branch with the branch whose ID is `branch`. -1 ends the comparison. */
  compare(branch: number): Promise<Problem | undefined> {
    return this.#send({ kind: "compare", branch });
  }

  /**
   * Tells the simulator which details to include in its updates, such as which member's key-value store.
   * Supersedes any earlier call that is still queued.
   */
  setView(options: ViewOptions): Promise<Problem | undefined> {
    this.#viewOptions = options;
    this.#dropQueued("setView");
    return this.#send({ kind: "setView", view: options });
  }

  /** Queues a command for the engine and resolves with its result. */
  request(command: Command): Promise<CommandResult> {
    return new Promise((done) => {
      this.#queue.push({ command, done });
      void this.#drainQueue();
    });
  }

  /** Starts or resumes playback. */
  play(): void {
    this.playTo(Number.POSITIVE_INFINITY);
  }

  /** Plays up to `time`, in simulated nanoseconds, skipping idle periods, and pauses exactly there. */
  playTo(time: number): void {
    this.#pauseAt = time;
    this.haltReason.value = "";
    this.playing.value = true;
  }

  /** Jumps to the current time of the connected `castaway cluster` process, and follows it in real time. */
  goLive(): void {
    this.play();
    this.atLiveEdge.value = true;
  }

  /** Whether playback is running and set to pause at the simulated `time`. */
  isPlayingTo(time: number): boolean {
    return this.playing.value && this.#pauseAt === time;
  }

  /** Seeks to the scenario's suggested start time. */
  seekToStart(): Promise<void> {
    return this.simulateTo(this.#startTime);
  }

  /** Pauses playback. A connected `castaway cluster` process keeps running. */
  pause(): void {
    this.atLiveEdge.value = false;
    this.playing.value = false;
  }

  /** Switches between playing and paused. */
  toggle(): void {
    if (this.playing.value) this.pause();
    else this.play();
  }

  /**
   * Whether playback fast-forwards through idle periods: by user choice, or while playing to a target time.
   */
  get #skipsIdle(): boolean {
    return this.skipIdle.value || this.#pauseAt < Number.POSITIVE_INFINITY;
  }

  /** Advances playback by `elapsedMs` of real time. If the engine is busy, a later tick makes up for it. */
  tick(elapsedMs: number): void {
    const frame = this.frame.value;
    if (!frame || !this.playing.value || this.atLiveEdge.value || this.fatalError.value !== "") {
      this.#owedMs = 0;
      return;
    }
    this.#owedMs = Math.min(this.#owedMs + Math.min(elapsedMs, maxTickMs), maxOwedMs);
    if (this.#busy) return;

    const milliseconds = Math.min(this.#owedMs, maxTickMs);
    this.#owedMs -= milliseconds;
    const speed = this.speed.value;
    const step =
      speed === maxSpeed
        ? { time: this.#fastestStep.length, idle: false }
        : this.#pacer.step(frame.messages, milliseconds, speed, this.#skipsIdle ? maxIdleSpeed : 0);
    if (step.time > 0) void this.#advance(frame, step, speed === maxSpeed);
  }

  /**
   * Advances the simulation by up to `time` nanoseconds. Pauses playback at #pauseAt, at the end of the
   * scenario, or if the simulation is stuck. If `measured` is set, the real time taken tunes the step size
   * for maximum speed.
   */
  async #advance(from: Frame, { time, idle }: PlaybackStep, measured: boolean): Promise<void> {
    const stop = Math.min(...[this.#pauseAt, this.#endTime].filter((t) => t > from.time));
    const startedAt = performance.now();
    const { frame, problem } = await this.request({
      kind: "advance",
      time: Math.min(time, stop - from.time),
      ...(idle && { stopAtActivity: true }),
    });
    if (!frame || problem) return;
    if (measured) this.#fastestStep.adapt(performance.now() - startedAt);
    if (!this.playing.value) return;
    const moved = frame.time > from.time || frame.events > from.events || frame.seeking;
    if (this.#skipsIdle && this.speed.value <= maxSpeedWithHolds && hasMilestone(from, frame)) {
      this.#pacer.hold(milestoneHoldMs);
      this.scheduler.renderAll(frame);
    }
    if (this.live.value?.endReason.value === "" && frame.time >= frame.head) {
      this.goLive();
      return;
    }
    if (moved && frame.time !== stop) return;
    this.pause();
    if (!moved) this.haltReason.value = "still";
    else if (stop !== this.#pauseAt) this.haltReason.value = "end";
  }

  /** Removes the queued commands of `kind`, and resolves them as if they had succeeded. */
  #dropQueued(kind: Command["kind"]): void {
    const dropped = this.#queue.filter((o) => o.command.kind === kind);
    this.#queue = this.#queue.filter((o) => o.command.kind !== kind);
    for (const queued of dropped) queued.done({ frame: this.frame.value, problem: undefined });
  }

  /**
   * Queues a user's `command` for the simulator. Any command but "setView" cancels a long seek in progress.
   */
  async #send(command: Command): Promise<Problem | undefined> {
    if (command.kind !== "setView") {
      this.#userCommandCount++;
      this.haltReason.value = "";
    }
    return (await this.request(command)).problem;
  }

  /** Executes the queued commands one at a time. Returns at once if another call is already doing so. */
  async #drainQueue(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    for (let queued = this.#queue.shift(); queued; queued = this.#queue.shift()) {
      queued.done(await this.#execute(queued.command));
    }
    this.#busy = false;
  }

  /**
   * Sends `command` to the simulator and publishes the resulting state. Errors are returned, never thrown.
   */
  async #execute(command: Command): Promise<CommandResult> {
    const engine = this.#engine;
    this.#sentAt = performance.now();
    try {
      const response = await engine.call(command);
      if (response.panicked) {
        this.panicLink.value = response.link ?? "";
        this.stop(response.problem?.text ?? "panic");
        return { frame: null, problem: response.problem };
      }
      const frame = merge(this.frame.value, response);
      if (frame.problem) this.#onRejected(command, frame.problem);
      else if (frame.end) this.#endTime = frame.end;
      // A state without members means that no scenario has loaded successfully yet, so there is nothing to
      // show.
      if (frame.members.length > 0) this.#publish(frame, command);
      return { frame, problem: frame.problem };
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      if (engine === this.#engine) this.#onFatalError(reason);
      return { frame: null, problem: { line: 0, column: 0, text: reason } };
    } finally {
      this.#sentAt = null;
    }
  }

  /** Publishes the simulation state `frame` to the UI. Rendering is throttled during playback. */
  #publish(frame: Frame, { kind }: Command): void {
    batch(() => {
      this.frame.value = frame;
      if (this.playing.peek() && (kind === "advance" || kind === "extend")) this.scheduler.renderNext(frame);
      else this.scheduler.renderAll(frame);
    });
  }

  /** Handles a command that the engine rejected. This is fatal if no run is open yet. */
  #onRejected(command: Command, problem: Problem): void {
    if (command.kind === "advance") this.playing.value = false;
    if (!this.frame.value) this.#onFatalError(problem.text);
  }

  /** Pauses playback, and records `reason` as the cause of the simulator's failure. */
  #onFatalError(reason: string): void {
    this.playing.value = false;
    this.fatalError.value ||= reason; // keep the first error: queued commands then fail with less specific ones
  }

  /** Terminates the simulator, starts a new one, and clears the fatal error. */
  #replaceEngine(): void {
    this.#engine.stop();
    this.#engine = this.#newEngine();
    this.fatalError.value = "";
    this.panicLink.value = "";
  }
}
