import { batch, signal } from "@preact/signals";
import type { SearchEngine } from "../engine/search";
import type { SearchState } from "../engine/types";
import { Shelf, type Version } from "../shared/storage";
import { type Blank, blanks } from "./sheet";

/** What the search has concluded about an answer. */
export type Mark = "same" | "refuted" | "unrefuted";

export function markOf(state: SearchState | undefined): Mark | undefined {
  if (!state?.done) return undefined;
  if (state.agrees) return "same";
  return state.counterexample ? "refuted" : state.evaluation && "unrefuted";
}

/** A blank with the student's expression. */
export class Answer {
  readonly blank: Blank;
  readonly shelf: Shelf;
  readonly text = signal("");
  /** Why the engine rejects the text, or "". */
  readonly problem = signal("");
  /** The progress or the result of the search. An edit clears it. */
  readonly state = signal<SearchState | undefined>(undefined);

  /** Starts with the text from a link, or else with the saved one. */
  constructor(blank: Blank, linked: string | undefined) {
    this.blank = blank;
    this.shelf = new Shelf(`castaway.rule.${blank.name}`);
    this.text.value = linked ?? this.shelf.text;
  }

  /** The text as links and saved versions contain it. */
  get trimmed(): string {
    return this.text.value.trim();
  }

  /** Returns the saved answers that differ from the one on the screen. */
  otherVersions(): Version[] {
    return this.shelf.watch().filter(({ text }) => text.trim() !== this.trimmed);
  }

  get statement(): string {
    return `rule ${this.blank.name} ${this.text.value.trim().replace(/\s+/g, " ")}`;
  }

  get isEmpty(): boolean {
    return this.text.value.trim() === "";
  }
}

/** The answers of a sheet, and the search that tries to break them one at a time. */
export class Answers {
  readonly list: readonly Answer[];
  /** The answer that is being searched, if any. */
  readonly running = signal<Answer | undefined>(undefined);
  /** The answer whose counterexample to show, if it has one. */
  readonly selected = signal<Answer | undefined>(undefined);
  /** Counts the calls of reveal. */
  readonly reveals = signal(0);
  /** The error that has stopped the engine, or "". */
  readonly failure = signal("");
  readonly #newEngine: () => SearchEngine;
  #engine: SearchEngine | undefined;
  /** Counts starts and stops, so that a search notices that it is no longer wanted. */
  #round = 0;
  readonly #isShared: boolean;

  /** `link` may limit the blanks, and may have answers. Only without those are the saved ones used. */
  constructor(link: URLSearchParams, newEngine: () => SearchEngine) {
    const chosen = blanks.filter((b) => link.get("only")?.split(",").includes(b.name));
    this.#isShared = blanks.some((b) => link.has(b.name));
    this.list = (chosen.length > 0 ? chosen : blanks).map(
      (b) => new Answer(b, this.#isShared ? (link.get(b.name) ?? "") : undefined),
    );
    this.#newEngine = newEngine;
  }

  /** The parameters of a link to these answers. Once they have been checked, the link does so too. */
  get params(): Record<string, string> {
    const names = this.list.map((a) => a.blank.name);
    const filled = this.list.filter((a) => !a.isEmpty).map((a) => [a.blank.name, a.trimmed]);
    if (this.list.some((a) => a.state.value?.done)) filled.push(["run", ""]);
    return { ...(names.length < blanks.length && { only: names.join() }), ...Object.fromEntries(filled) };
  }

  /** Changes an answer, and saves the sheet as it is on the screen, including any answers that came from a link. */
  edit(answer: Answer, text: string): void {
    const shown = answer.trimmed;
    this.#setText(answer, text);
    answer.shelf.save(answer.trimmed, shown);
    for (const { shelf, trimmed } of this.list.filter((other) => other !== answer && !other.isEmpty))
      shelf.save(trimmed, trimmed);
  }

  /** Switches an answer to one of its other versions, and keeps the one that was on the screen. */
  open(answer: Answer, { text }: Version): void {
    answer.shelf.save(answer.trimmed, answer.trimmed);
    answer.shelf.save(text);
    this.#setText(answer, text);
  }

  /** Marks the saved answers that match the paper, for a student who returns. That needs no search. */
  async confirmSaved(): Promise<void> {
    if (this.#isShared) return;
    const round = this.#round;
    for (const answer of this.list.filter((a) => !a.isEmpty)) {
      if (round !== this.#round) return;
      const bug = answer.statement;
      const state = await this.#call({ bug, runs: 2 });
      if (state?.agrees && state.done && bug === answer.statement) answer.state.value = state;
    }
  }

  #setText(answer: Answer, text: string): void {
    if (answer === this.running.value) this.stop();
    batch(() => {
      answer.text.value = text;
      answer.problem.value = "";
      answer.state.value = undefined;
    });
  }

  /** Asks the engine whether the text of an answer is valid. */
  async validate(answer: Answer): Promise<void> {
    const bug = answer.statement;
    const state = answer.isEmpty ? undefined : await this.#call({ bug, runs: 0, parseOnly: true });
    if (bug === answer.statement) answer.problem.value = state?.problem ?? "";
  }

  /**
   * Checks every answer that has no verdict yet. The counterexample of `preferred` is shown before others.
   * A right or invalid answer is marked in its blank, so the verdicts only come into view if they have more to say.
   */
  async start(preferred?: Answer): Promise<void> {
    const round = ++this.#round;
    this.selected.value = preferred;
    let isRevealed = preferred?.state.value?.evaluation !== undefined;
    if (isRevealed) this.reveal();

    for (const answer of this.list) {
      while (round === this.#round && !answer.isEmpty && !answer.problem.value && !answer.state.value?.done) {
        this.running.value = answer;
        const state = await this.#call({ bug: answer.statement, runs: 50 });
        if (round !== this.#round) return;
        if (!state) {
          this.reveal();
          return this.stop();
        }
        answer.problem.value = state.problem ?? "";
        answer.state.value = state;

        const differs = !state.problem && !state.agrees;
        if (answer === this.shown || (differs && !isRevealed)) this.reveal();
        isRevealed ||= differs;
      }
    }
    if (this.list.every((a) => a.state.value?.agrees)) this.reveal();
    this.stop();
  }

  /** The answer whose counterexample is shown, if any has one. */
  get shown(): Answer | undefined {
    const refuted = this.list.filter((a) => markOf(a.state.value) === "refuted");
    return refuted.find((a) => a === this.selected.value) ?? refuted[0];
  }

  /** Brings the verdicts into view. */
  reveal(): void {
    this.reveals.value++;
  }

  stop(): void {
    this.#round++;
    this.running.value = undefined;
  }

  close(): void {
    this.stop();
    this.#engine?.stop();
  }

  /** Sends a command to the engine, which is downloaded for the first one. It returns undefined if that fails. */
  async #call(command: Parameters<SearchEngine["call"]>[0]): Promise<SearchState | undefined> {
    this.#engine ??= this.#newEngine();
    try {
      const state = await this.#engine.call(command);
      this.failure.value = "";
      return state;
    } catch (error) {
      this.failure.value = error instanceof Error ? error.message : String(error);
      this.#engine = undefined;
      return undefined;
    }
  }
}
