import { batch, computed, signal } from "@preact/signals";
import type { ComponentChild } from "preact";
import type { Playback, Topic } from "../../engine/lesson";
import type { Command } from "../../engine/types";
import { openInLab } from "../../shared/open-in-lab";
import type { Player } from "../../shared/playback/player";
import { pageUrl } from "../../shared/site";
import type { LessonRun, StartOptions } from "../run";

/** The most real time that one animation frame accounts for, so that a background tab misses nothing. */
const maxTickMs = 100;

/**
 * Returns the simulated time to show `elapsedMs` after a move, or null once its animation is over. Unless
 * `smooth` is set, time jumps from stop to stop.
 */
export function timeAt({ start, stops }: Playback, elapsedMs: number, smooth: boolean): number | null {
  let [from, rest] = [start + 1, elapsedMs];
  for (const { time, travel, hold } of stops) {
    if (rest < travel) return smooth ? Math.round(from + ((time - from) * rest) / travel) : from;
    if (rest < travel + hold) return time;
    [from, rest] = [time, rest - travel - hold];
  }
  return null;
}

/** Returns the times between which Step and Back move, with the real time at which the animation gets there. */
export function restingPoints({ start, stops }: Playback): { time: number; elapsedMs: number }[] {
  const points = [{ time: start + 1, elapsedMs: 0 }];
  let elapsedMs = 0;
  for (const stop of stops) {
    elapsedMs += stop.travel + stop.hold;
    if (stop.hold > 0 || stop === stops.at(-1)) points.push({ time: stop.time, elapsedMs });
  }
  return points;
}

/** What a RaftRun plays. */
export interface RaftLesson {
  scenario: string;
  topics: Topic[];
  /** The student's seed, if the lesson is homework. */
  seed: string | null;
}

/** A lesson of the Raft track. The engine plays each move at once, and this class animates it. */
export class RaftRun implements LessonRun {
  readonly player: Player;
  readonly problem = signal("");
  readonly playing = signal(false);
  /** It stays set across moves, for a learner who steps through each of them. */
  readonly paused = signal(false);
  /** The ID of the message that the learner is about to hold, deliver or drop. */
  readonly picked = signal<number | undefined>(undefined);
  readonly changes = signal<readonly string[]>([]);
  readonly moves = signal<readonly string[] | null>(null);
  /** It is null until this lesson is open, because the player may still have another one. */
  readonly frame = computed(() => (this.moves.value ? this.player.frame.value : null));
  readonly view = computed(() => this.frame.value?.lesson ?? null);
  readonly #lesson: RaftLesson;
  readonly stage: () => ComponentChild;
  readonly #smooth: boolean;
  #elapsedMs = 0;
  #isClosed = false;
  /** The engine's unfinished work. Commands queue behind it, and the animation waits for it. */
  #pending: Promise<void> | null = null;

  constructor(
    player: Player,
    lesson: RaftLesson,
    reducedMotion: boolean,
    draw: (run: RaftRun) => ComponentChild,
  ) {
    this.player = player;
    this.#lesson = lesson;
    this.stage = () => draw(this);
    this.#smooth = !reducedMotion;
  }

  start(moves: readonly string[] = [], options: StartOptions = {}): Promise<void> {
    return this.#enqueue(async () => {
      const { changes = this.changes.value, animate = false } = options;
      const isValid = await this.#replay(moves, changes, animate);
      if (!isValid && !this.#isClosed) await this.#replay([], changes, false);
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  move(move: string): Promise<void> {
    return this.#enqueue(async () => {
      // After a double click, the move is no longer on offer.
      if (this.view.value?.offers.some((o) => o.move === move))
        await this.#send({ kind: "move", text: move }, [...(this.moves.value ?? []), move]);
    });
  }

  undo(): Promise<void> {
    return this.#enqueue(async () => {
      const moves = this.moves.value;
      if (moves?.length) await this.#send({ kind: "undoMove" }, moves.slice(0, -1));
    });
  }

  /** Pauses, and picks a message that is on its way. Picking it again lets go of it. */
  pick(id: number): void {
    this.picked.value = id === this.picked.value ? undefined : id;
    this.paused.value ||= this.playing.value;
  }

  /** Holds, delivers or drops the picked message. */
  moveMessage(verb: string): Promise<void> {
    return this.#enqueue(async () => {
      const move = `at ${this.frame.value?.time}ns ${verb} ${this.picked.value}`;
      if (this.picked.value !== undefined)
        await this.#send({ kind: "move", text: move }, [...(this.moves.value ?? []), move]);
    });
  }

  /** Jumps to the end of the animation. */
  skip(): Promise<void> {
    return this.#enqueue(async () => {
      const end = this.frame.value?.playback?.stops.at(-1);
      if (end && this.playing.value) await this.player.simulateTo(end.time);
      this.#setPlayback(false, false);
    });
  }

  /** Pauses at the next or the previous resting point. Going back from the first one undoes the move. */
  step(direction: 1 | -1): Promise<void> {
    return this.#enqueue(async () => {
      const { frame, moves } = this;
      if (!frame.value?.playback || !moves.value?.length) return;

      const { time, playback } = frame.value;
      const points = restingPoints(playback);
      const to = direction > 0 ? points.find((p) => p.time > time) : points.findLast((p) => p.time < time);
      if (to) {
        await this.player.simulateTo(to.time);
        this.#elapsedMs = to.elapsedMs;
        this.#setPlayback(to !== points.at(-1), true);
      } else if (direction < 0) {
        await this.#send({ kind: "undoMove" }, moves.value.slice(0, -1));
      }
    });
  }

  togglePause(): void {
    this.#setPlayback(this.playing.value, !this.paused.value);
  }

  onKey(key: string): boolean {
    if (key === "ArrowRight" || key === "PageDown") void this.step(1);
    else if (key === "ArrowLeft" || key === "PageUp") void this.step(-1);
    else if (key === " " && this.playing.value) this.togglePause();
    else return false;
    return true;
  }

  tick(milliseconds: number): void {
    const frame = this.frame.value;
    if (!frame?.playback || !this.playing.value || this.paused.value) return;
    this.#elapsedMs += Math.min(milliseconds, maxTickMs);
    if (this.#pending) return;
    const time = timeAt(frame.playback, this.#elapsedMs, this.#smooth);
    if (time === null) void this.skip();
    else if (time > frame.time) void this.#enqueue(() => this.player.simulateTo(time));
  }

  async openInLab(): Promise<void> {
    await this.skip();
    await openInLab(this.player, this.frame.value?.time);
  }

  async handIn(): Promise<{ url: string; reason: string }> {
    const { frame, problem } = await this.player.request({ kind: "grade" });
    const url = new URL(pageUrl("lab", frame?.link?.slice(1)), location.href).href;
    return { url, reason: frame?.grade?.reason ?? problem?.text ?? "the engine has stopped" };
  }

  /** Opens the lesson with `changes`, makes `moves`, and reports whether that succeeded. */
  async #replay(moves: readonly string[], changes: readonly string[], animate: boolean): Promise<boolean> {
    const { scenario, topics, seed } = this.#lesson;
    const setup = { topics, changes: seed ? [`seed ${seed}`] : [...changes], explore: changes.length > 0 };
    const commands: Command[] = [
      { kind: "openLesson", text: scenario, setup },
      ...moves.map((text): Command => ({ kind: "move", text })),
    ];
    for (const command of commands) {
      const { problem } = await this.player.request(command);
      this.problem.value = problem?.text ?? "";
      if (problem || this.#isClosed) return false;
    }

    const end = this.player.frame.value?.playback?.stops.at(-1);
    if (end && !animate) await this.player.simulateTo(end.time);
    this.#elapsedMs = 0;
    batch(() => {
      this.moves.value = moves;
      this.changes.value = changes;
      this.#setPlayback(animate && end !== undefined, false);
    });
    return true;
  }

  /** Sends a command that changes the list of moves to `moves`. Only a new move is animated. */
  async #send(command: Command, moves: readonly string[]): Promise<void> {
    const { problem } = await this.player.request(command);
    batch(() => {
      this.problem.value = problem?.text ?? "";
      if (problem) return;
      this.#elapsedMs = 0;
      this.moves.value = moves;
      this.#setPlayback(command.kind === "move", this.paused.value);
    });
  }

  #setPlayback(playing: boolean, paused: boolean): void {
    batch(() => {
      this.playing.value = playing;
      this.paused.value = paused;
      this.picked.value = undefined;
    });
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    const done: Promise<void> = (this.#pending ? this.#pending.then(work) : work()).then(() => {
      if (this.#pending === done) this.#pending = null;
    });
    this.#pending = done;
    return done;
  }
}
