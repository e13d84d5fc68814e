import { computed, signal } from "@preact/signals";
import type { View } from "../../engine/store-lesson";
import { callTasks } from "../../engine/tasks";
import { sourceOf } from "../lessons";
import { Stage } from "./stage";

/** The first figure of each lesson, which teach/internal/lessonsgen writes during the build. */
const openings = import.meta.glob<View>("../../../engine/lessons/cas/*.json", {
  import: "default",
  eager: true,
});

/** A lesson on the store alone. The engine keeps no state: it gets the lesson and all moves with each call. */
export class StoreRun {
  readonly #source: string;
  readonly #shown = signal<View | null>(null);
  readonly moves = signal<readonly string[] | null>(null);
  /** Commands run one after the other, so that each builds on the moves before it. */
  #queue = Promise.resolve();
  #wasRejected = false;
  readonly view = computed(() => this.#shown.value?.lesson ?? null);
  readonly problem = signal("");

  constructor(name: string) {
    this.#source = sourceOf(name);
    this.#shown.value = openings[`../../../engine/lessons/cas/${name}.json`] ?? null;
  }

  /** Makes the given moves from the beginning, or none if the lesson no longer offers them. */
  async start(moves: readonly string[] = []): Promise<void> {
    if (!this.moves.value && moves.length > 0) this.#shown.value = null; // the first figure would mislead
    await this.#change(() => moves);
    if (this.#wasRejected && moves.length > 0) await this.start();
  }

  undo(): Promise<void> {
    return this.#change((moves) => moves.slice(0, -1));
  }

  /** Makes a move, unless a move before it has withdrawn the offer, as with a double click on "Pause A". */
  async play(move: string): Promise<void> {
    if (!this.view.value) return;
    return this.#change((moves) =>
      this.view.value?.offers.some((o) => o.move === move) ? [...moves, move] : moves,
    );
  }

  /** A client's name steps that client. */
  onKey(key: string): boolean {
    const move = `step ${key.toUpperCase()}`;
    const offered = this.view.value?.offers.some((offer) => offer.move === move) ?? false;
    if (offered) void this.play(move);
    return offered;
  }

  stage() {
    const shown = this.#shown.value;
    return shown && <Stage view={shown} onMove={(move) => void this.play(move)} />;
  }

  #change(edit: (moves: readonly string[]) => readonly string[]): Promise<void> {
    this.#queue = this.#queue.then(async () => {
      const moves = [...edit(this.moves.value ?? [])];
      const reply = await callTasks({ op: "play", source: this.#source, moves });
      this.problem.value = reply.problem ?? "";
      this.#wasRejected = Boolean(reply.problem) && !reply.hasStopped;
      if (!reply.lesson) return;
      this.moves.value = moves;
      this.#shown.value = reply.lesson;
    });
    return this.#queue;
  }
}
