import { computed, signal } from "@preact/signals";
import type { View } from "../../engine/store-lesson";
import { callTasks } from "../../engine/tasks";
import { Stage } from "./stage";

/** A lesson on the store alone. The engine keeps no state: it gets the lesson and all moves with each call. */
export class StoreRun {
  readonly #source: string;
  readonly #shown = signal<View | null>(null);
  readonly moves = signal<readonly string[] | null>(null);
  /** Commands run one after the other, so that each builds on the moves before it. */
  #queue = Promise.resolve();
  readonly view = computed(() => this.#shown.value?.lesson ?? null);
  readonly problem = signal("");

  constructor(source: string) {
    this.#source = source;
  }

  async start(moves: readonly string[] = []): Promise<void> {
    await this.#change(() => moves);
    if (this.problem.value && moves.length > 0) await this.start();
  }

  undo(): Promise<void> {
    return this.#change((moves) => moves.slice(0, -1));
  }

  /** Makes a move, unless a move before it has withdrawn the offer, as with a double click on "Pause A". */
  play(move: string): Promise<void> {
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
      if (!reply.lesson) return;
      this.moves.value = moves;
      this.#shown.value = reply.lesson;
    });
    return this.#queue;
  }
}
