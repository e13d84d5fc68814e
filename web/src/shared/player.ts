import { batch, type Signal, signal, useComputed } from "@preact/signals";
import { type FrameUpdate, WorkerEngine } from "../engine/client";
import { loadRecording } from "../engine/load";
import { finish, moveCommand } from "../engine/opening";
import { RecordedEngine } from "../engine/recorded";
import type { Command, Frame, Move, OutlineLine, Problem, Result } from "../engine/types";
import type { SceneProps } from "./figure/scene";
import { prefersReducedMotion } from "./motion";
import { second } from "./time";
/** A factor of the normal speed, or no slow motion at all. */
export type Speed = 0.25 | 1 | 4 | "real time";

/** A cluster outside the browser, which takes the visitor's moves. */
export interface LiveSource {
  move(move: Move): Promise<Result>;
}

/** The longest time on screen for the consequences of one move, in seconds. */
const maxMoveSeconds = 5;

/** Each beat of a move gets at most this share of the time that is left, so that a long move speeds up smoothly. */
const maxBeatShare = 1 / 7;

/** The shortest beat in real time, in seconds. */
const sampleSeconds = 0.05;

/** Plays a run of the engine beat by beat, and sends it the visitor's commands one at a time. */
export class Player {
  readonly frame = signal<Frame | null>(null);
  /**
   * Copies of `frame` for the panes. In real time, they take turns to follow it, in an animation frame that has nothing
   * else to draw.
   */
  readonly logsFrame = signal<Frame | null>(null);
  readonly storeFrame = signal<Frame | null>(null);
  /** The part of the frame's beat that has been played. */
  readonly progress = signal(0);
  /** Who has paused playback. A move continues it, unless the visitor has: their moves then form one. */
  readonly pausedBy = signal<"" | "visitor" | "lab">("");
  readonly speed = signal<Speed>(1);
  readonly notice = signal("");
  /** The scenario that restores the visit. */
  readonly saved = signal("");
  /** The lines of `saved` that somebody wrote or did, without those that the engine derives from them. */
  savedLines: OutlineLine[] = [];
  /** Whether a command takes long. `cancel` ends it. */
  readonly isSlow = signal(false);
  readonly fatalError = signal("");
  readonly panicLink = signal("");
  readonly live = signal<LiveSource | null>(null);
  /** Whether playback follows the present of the live cluster. */
  readonly isAtPresent = signal(false);
  /** Menus and dragging stop time. Typing does so only between moves. */
  readonly holds = new Set<"menu" | "drag" | "view" | "typing">();

  readonly engine: RecordedEngine<Command, FrameUpdate>;
  #queue: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  readonly #paneFrames = [this.logsFrame, this.storeFrame] as [Signal<Frame | null>, Signal<Frame | null>];
  #ticksSinceFrame = 0;
  #isCanceled = false;
  /** The seconds that this beat and this move have been played. */
  #elapsed = 0;
  #moveElapsed = 0;
  /** Whether the current move is played to its end, although playback is paused. */
  #playsOneMove = false;

  constructor(engine: RecordedEngine<Command, FrameUpdate>) {
    this.engine = engine;
  }

  /** Calls `tick` with every animation frame from now on. */
  start(): void {
    let before = performance.now();
    const next = (now: number) => {
      // A hidden tab gets no frames, and must not catch up on them.
      this.tick(Math.max(0, Math.min(now - before, 500)) / 1000);
      before = now;
      requestAnimationFrame(next);
    };
    requestAnimationFrame(next);
  }

  /** Executes a command after the earlier ones. It never rejects. */
  send(command: Command): Promise<Result> {
    this.#waiting++;
    const result = this.#queue.then(() => this.#execute(command));
    this.#queue = result;
    return result;
  }

  /** Calls `callback` after the commands sent so far, and before any later one. */
  afterQueue(callback: () => void): void {
    this.#queue = this.#queue.then(callback);
  }

  /** Like `send`, but also shows a problem. */
  async request(command: Command): Promise<Result> {
    this.notice.value = "";
    const result = await this.send(command);
    if (result.problem && !this.fatalError.value) this.notice.value = formatProblem(result.problem);
    return result;
  }

  /**
   * Opens a run. It plays, unless the visitor has asked for a moment, or it has opened at a violation. A run that the
   * visitor continues (`isResumed`) pauses only if something is in progress.
   */
  async open(command: Command, isResumed = command.isOwn): Promise<Result> {
    this.cancel();
    this.notice.value = "";
    const result = await this.send(command);
    const frame = this.frame.value;
    if (result.problem || !frame) return result;

    const isMoment = command.kind !== "example" && (command.time || frame.verdict.cause);
    const playsOn = frame.beat.kind === "idle" && (isResumed || !command.time);
    this.pausedBy.value = isMoment && !playsOn ? "lab" : "";
    this.live.value = null;
    this.isAtPresent.value = false;
    return result;
  }

  /** Makes a move. A fault hits what is on the screen, whereas a client first lets the last move end. */
  move(move: Move, time?: number): Promise<Result> {
    if (this.live.value) return this.live.value.move(move);
    const finishes = move.kind !== "move" && this.pausedBy.value === "";
    if (this.pausedBy.value === "lab") this.pausedBy.value = "";
    return this.request({ ...moveCommand(move, finishes), ...(time && { time }) });
  }

  /** Executes an action of the scenario language, such as "crash S1". */
  act(text: string, time?: number): Promise<Result> {
    return this.move({ kind: "move", text }, time);
  }

  /** Goes to a time, to the end of the step that begins then, or to the last stop up to then, and pauses. */
  goTo(time: number, kind: "seek" | "finish" | "snap" = "seek"): Promise<Result> {
    this.pausedBy.value ||= "lab";
    this.isAtPresent.value = false;
    this.#playsOneMove = false;
    // For "finish", the engine takes 0 for the present position.
    return this.request({ kind, time: Math.max(1, time) });
  }

  togglePause(): void {
    this.pausedBy.value = this.pausedBy.value ? "" : "visitor";
    this.isAtPresent.value = false;
    this.#playsOneMove = false;
  }

  /** Pauses at the next or the previous stop: a moment at which a message, an fsync or a timeout is in progress. */
  step(kind: "step" | "back" = "step"): Promise<Result> {
    this.pausedBy.value = "visitor";
    this.isAtPresent.value = false;
    this.#playsOneMove = false;
    return this.request({ kind });
  }

  /** Plays the consequences of the current move, and then pauses. */
  playOneMove(): void {
    this.pausedBy.value ||= "visitor";
    this.isAtPresent.value = false;
    this.#playsOneMove = true;
  }

  /** Ends the command in progress where it has got to. */
  cancel(): void {
    this.#isCanceled = true;
  }

  stop(reason: string): void {
    this.fatalError.value ||= reason;
    this.engine.stop();
  }

  /** Plays for some seconds of real time. */
  tick(seconds: number): void {
    const frame = this.frame.value;
    if (++this.#ticksSinceFrame % 2 === 0 || seconds >= sampleSeconds) {
      this.#paneFrames[0].value = frame;
      this.#paneFrames.reverse();
    }
    if (!frame || !this.#isPlaying(frame)) return;

    const { beat, time } = frame;
    const speed = this.pausedBy.value ? 1 : this.speed.value;
    const isRealTime = (speed === "real time" && !beat.isWaitMove) || beat.kind === "real time";
    const played = seconds * (speed === "real time" ? 1 : speed);
    this.#moveElapsed = beat.kind === "move" && !this.pausedBy.value ? this.#moveElapsed + played : 0;
    if (this.#waiting === 0 || isRealTime) this.#elapsed += played;
    if (this.#waiting > 0) return;

    const left = maxMoveSeconds - this.#moveElapsed + this.#elapsed;
    let length = beat.seconds;
    if (isRealTime) length = sampleSeconds;
    else if (beat.kind === "move") length = Math.min(length, left * maxBeatShare);

    if (beat.kind === "move" && !isRealTime && !this.pausedBy.value && (prefersReducedMotion || left <= 0)) {
      this.#moveElapsed = 0;
      void this.#play(finish);
    } else if (this.#elapsed >= length) {
      if (!isRealTime && !prefersReducedMotion) this.progress.value = 1;
      void this.#play({
        kind: "play",
        time: isRealTime ? time + Math.min(this.#elapsed, 0.5) * second : beat.until,
      });
    } else if (!isRealTime && !prefersReducedMotion) {
      this.progress.value = this.#elapsed / length;
    }
  }

  #isPlaying({ beat }: Frame): boolean {
    const isHeld = [...this.holds].some((hold) => hold !== "typing" || beat.kind !== "move");
    if (isHeld || this.isAtPresent.value || this.fatalError.value) return false;
    // A recording has no heartbeats between moves, so time stands still then until the engine has started.
    if (this.engine.wouldWait({ kind: "play", time: beat.until })) return false;
    if (this.pausedBy.value) return this.#playsOneMove;
    return !(prefersReducedMotion && beat.kind === "idle" && this.speed.value !== "real time");
  }

  async #play(command: Command): Promise<void> {
    const before = this.frame.value as Frame;
    this.#elapsed = 0;
    await this.send(command);

    const { beat, halt, time, end } = this.frame.value as Frame;
    if (beat.kind !== "move") this.#playsOneMove = false;
    if (this.live.value && time >= end && !this.pausedBy.value) this.isAtPresent.value = true;
    if (halt !== "" && (halt !== before.halt || time === before.time)) {
      this.pausedBy.value ||= "lab";
      this.notice.value = halt;
    }
  }

  async #execute(command: Command): Promise<Result> {
    this.#isCanceled = false;
    const timer = setTimeout(() => {
      this.isSlow.value = true;
    }, 1000);
    try {
      let update = await this.engine.call(command);
      // Any other command ends a pending one, and an empty completion has no effect of its own.
      let wasCanceled = false;
      while (update.result.isPending) {
        wasCanceled = this.#isCanceled;
        if (wasCanceled) this.pausedBy.value ||= "lab";
        update = await this.engine.call({ kind: wasCanceled ? "complete" : "continue" });
      }
      // These commands first simulate, and only then do what they were asked to.
      if (wasCanceled && ["move", "share", "scenario", "experiment", "grade"].includes(command.kind)) {
        update.result.problem = {
          line: 0,
          column: 0,
          text: "You stopped the simulation before it finished.",
        };
      }
      batch(() => this.#show(update, command));
      return update.result;
    } catch (error) {
      this.stop(error instanceof Error ? error.message : String(error));
      return { problem: { line: 0, column: 0, text: "the engine has stopped" } };
    } finally {
      clearTimeout(timer);
      this.isSlow.value = false;
      this.#waiting--;
    }
  }

  /** The engine sends only the fields of a frame that have changed, so the others keep their identity. */
  #show(update: FrameUpdate, { kind }: Command): void {
    const { result } = update;
    if (result.panicked) {
      this.panicLink.value = result.link ?? "";
      this.stop(result.problem?.text ?? "");
    }
    if (result.notice) this.notice.value = result.notice;
    if (result.savedLines) this.savedLines = result.savedLines;
    if (result.saved) this.saved.value = result.saved;
    if (update.members || this.frame.value) this.frame.value = { ...this.frame.value, ...update } as Frame;
    if (kind !== "play" || (this.speed.value !== "real time" && this.frame.value?.beat.kind !== "real time"))
      for (const copy of this.#paneFrames) copy.value = this.frame.value;
    this.#ticksSinceFrame = 0;

    if (update.beat) this.progress.value = 0;
    if (update.beat && kind !== "play") {
      this.#elapsed = 0;
      this.#moveElapsed = 0;
    }
  }
}

/** Returns a player for the site's engine, which begins with a recording. */
export function startPlayer(recordingUrl: string): Player {
  const player = new Player(new RecordedEngine(new WorkerEngine(), loadRecording(recordingUrl)));
  player.start();
  return player;
}

/** Returns a field of the player's frame. The component renders again only when that field changes. */
export function useFrame<K extends keyof Frame>(player: Player, field: K): Frame[K] {
  return useComputed(() => (player.frame.value as Frame)[field]).value;
}

/** Returns what the cluster is waiting for, if time has stopped so that the visitor can look at that, and otherwise "". */
export function waitsAtStop(player: Player): string {
  const { waits, headline, halt } = player.frame.value as Frame;
  // Harm to a client matters more than the messages in flight. The verdict shows any other violation.
  if (player.pausedBy.value === "visitor") return headline.tone === "harm" ? "" : waits;
  // If the lab has paused for a reason of its own, the headline gives that.
  return player.pausedBy.value === "lab" && !headline.tone && halt === "" ? waits : "";
}

/** Returns the figure of a frame, after a part of its beat. */
export function pictureAt({ cluster, beat, time, flying }: Frame, progress: number): SceneProps {
  const members = cluster.members.map((m, i) => {
    const from = m.elapsed ?? 0;
    const to = beat.timers[i] ?? 0;
    return { ...m, elapsed: from + Math.max(0, to - from) * progress };
  });
  return { cluster: { ...cluster, members }, flying, now: time + (beat.until - time) * progress };
}

/** Formats an error, with its position in the scenario if it has one. */
export function formatProblem(problem: Problem): string {
  return `${formatPosition(problem)}${problem.text}`;
}

/** Formats the position of an error: "line 3, column 7: ", or "" if it has none. */
export function formatPosition({ line, column }: Problem): string {
  if (line < 1) return "";
  return column < 1 ? `line ${line}: ` : `line ${line}, column ${column}: `;
}
