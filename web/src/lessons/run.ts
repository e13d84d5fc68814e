import { batch, computed, signal } from "@preact/signals";
import type { Frame, Goal, Offer } from "../engine/types";
import { turns } from "../shared/playback/pacing";
import type { Player } from "../shared/playback/player";
import { Walk } from "../shared/playback/slow-motion";
import { millisecond, second } from "../shared/time";
import type { Guest } from "./layout";

/** Where somebody is in a lesson: before the question, at a goal, or behind the last one. */
export type Step = { at: "question" } | { at: "goal"; goal: number } | { at: "end" };

/** The answer of whoever goes on without one. */
export const noGuess = "";

/** While the run waits for the learner, calm time passes at this speed, so that one sees that it lives. */
const idle = 1 / 40;

/** The least time between two acts that follow each other by themselves, in simulated nanoseconds. */
const effect = 500 * millisecond;

/** How long an act may take to show its effect, in simulated nanoseconds. Then it can be done again. */
const patience = 10 * second;

/** The figure has room for so many clients. */
const mostGuests = 4;

/** How long the figure rests after a turn, in milliseconds. */
const rest = 1500;

function same(a: Step, b: Step): boolean {
  return a.at === b.at && (a.at !== "goal" || b.at !== "goal" || a.goal === b.goal);
}

/** A lesson as it goes on: the run, what the learner has guessed and done, and how far that has led. */
export class LessonRun {
  readonly player: Player;
  /** The chosen answer, null before one is chosen. */
  readonly guess = signal<string | null>(null);
  /** What was done so far, by the goals for which it was done. */
  readonly #acts = signal<readonly string[]>([]);
  readonly paused = signal(false);
  /** Whether the explanation waits until it is asked for, as in a lecture. */
  readonly #waits: () => boolean;
  readonly #told = signal(false);
  /** Why an act was refused, "" if none was. */
  readonly problem = signal("");
  readonly #walk: Walk;
  readonly #still: boolean;
  readonly #scenario: string;
  #before: Frame | null = null;
  /** When the last act was done. */
  #acted = Number.NEGATIVE_INFINITY;
  /** Whether a step is under way. */
  #steps = false;

  constructor(player: Player, scenario: string, still: boolean, waits: () => boolean) {
    this.player = player;
    this.#scenario = scenario;
    this.#still = still;
    this.#waits = waits;
    this.#walk = new Walk(player, still, () => this.#hear());
  }

  /** The frame to show, null until the run is open: the player may still have that of another lesson. */
  readonly frame = computed(() => (this.#isOpen.value ? this.player.frame.value : null));
  readonly #isOpen = signal(false);
  readonly lesson = computed(() => this.frame.value?.lesson);
  /** What is asked before the first act. */
  readonly question = computed(() => this.lesson.value?.question);

  readonly step = computed((): Step => {
    const lesson = this.lesson.value;
    if (!lesson || (this.question.value && this.guess.value === null)) return { at: "question" };
    const goal = lesson.goals.findIndex((g) => !g.reached);
    if (goal >= 0) return { at: "goal", goal };
    return this.#waits() && !this.#told.value ? { at: "goal", goal: lesson.goals.length - 1 } : { at: "end" };
  });

  /** What the learner can do next for the current goal: for each client and each member, the first that is not done yet. */
  readonly offers = computed((): readonly Offer[] => {
    const goal = this.#goal();
    if (!goal || goal.reached) return [];
    const left = goal.offers.filter((o) => !this.#acts.value.includes(this.#nameOf(o.action)));
    const all = left.length > 0 || !this.#isOver() ? left : goal.offers;
    const place = (o: Offer) => o.client || o.member;
    return all.filter((o, i) => all.findIndex((other) => place(other) === place(o)) === i);
  });

  /** The clients that take part at any time. Each stands beside the member that it asks first. */
  readonly guests = computed((): readonly Guest[] => {
    const known = new Map(this.#guests);
    const add = (to: Map<string, number>, name: string, member: number) => {
      if (!to.has(name) && name !== "" && name !== "you" && member > 0) to.set(name, member);
    };
    for (const c of this.frame.value?.clients ?? []) add(known, c.name, c.member);
    for (const o of this.offers.value) add(known, o.client, o.member);
    this.#guests = known;
    // Those of later goals get their room now, so that the figure moves less.
    const all = new Map(known);
    for (const o of this.lesson.value?.goals.flatMap((g) => g.offers) ?? []) add(all, o.client, o.member);
    return [...all].map(([name, member]) => ({ name, member })).slice(0, mostGuests);
  });
  #guests: ReadonlyMap<string, number> = new Map();

  #goal(): Goal | undefined {
    const step = this.step.value;
    return step.at === "goal" ? this.lesson.value?.goals[step.goal] : undefined;
  }

  /** An act for the current goal. Another goal may need the same one again. */
  #nameOf(action: string): string {
    const step = this.step.value;
    return `${step.at === "goal" ? step.goal : ""} ${action}`;
  }

  /** Whether the last act has had its time. */
  #isOver(): boolean {
    return this.#now() > this.#acted + patience;
  }

  /** Opens the run, or begins it anew. */
  async start(): Promise<void> {
    await this.#walk.do(async () => {
      const problem = await this.player.open(this.#scenario);
      this.problem.value = problem?.text ?? "";
      if (problem) return;
      await this.player.arrive(this.player.frame.value?.lesson?.question?.at ?? 0);
      batch(() => {
        this.#isOpen.value = true;
        this.guess.value = null;
        this.#guests = new Map();
        this.#acts.value = [];
        this.#acted = Number.NEGATIVE_INFINITY;
        this.#told.value = false;
        this.paused.value = false;
      });
    });
  }

  /** Takes the answer to the question, and begins. */
  answer(choice: string): void {
    this.guess.value = choice;
  }

  /** Moves on after a tick of real milliseconds. */
  tick(milliseconds: number): void {
    if (this.paused.value) return;
    const goal = this.#goal();
    const goesOn = goal && !goal.reached && (goal.offers.length === 0 || !this.#isOver());
    if (goesOn) this.#walk.tick(milliseconds);
    else if (!this.#still) this.#walk.tick(milliseconds, idle);
  }

  /** Does something to the cluster, as written in a scenario, and shows what comes of it. */
  async act(action: string): Promise<void> {
    await this.#walk.do(() => this.#do(action));
    this.paused.value = false;
  }

  async #do(action: string): Promise<void> {
    const name = this.#nameOf(action);
    const problem = await this.player.act(action);
    this.problem.value = problem?.text ?? "";
    if (problem) return;
    this.#acted = this.#now();
    this.#acts.value = [...this.#acts.value, name];
  }

  /** Goes one step on: from the question to the first act, to the next act, to its effect, and to the explanation. */
  async next(): Promise<void> {
    if (this.#steps || !this.frame.value) return;
    this.#steps = true;
    const offer = this.offers.value[0];
    if (this.step.value.at === "question") this.guess.value ??= noGuess;
    else if (this.#goal()?.reached) this.#told.value = true;
    else if (this.step.value.at === "goal") {
      await this.#walk.do(async () => {
        // What was done before has its effect first. It may be all that was missing.
        const before = this.step.value;
        if (offer) await this.#pass(this.#acted + effect, () => !same(before, this.step.value));
        else
          await this.#pass(
            this.#now() + patience,
            (old, now) => turns(old, now) || !same(before, this.step.value),
          );
        if (offer && same(before, this.step.value)) await this.#do(offer.action);
      });
    }
    this.#steps = false;
  }

  /** Lets time pass, at most until a moment, and ends where a frame says so. */
  async #pass(until: number, ends: (before: Frame, after: Frame) => boolean): Promise<void> {
    const before = this.player.frame.value;
    while (before && this.#now() < until) {
      const { frame, problem } = await this.player.ask({ kind: "advance", time: 20 * millisecond });
      if (!frame || problem || ends(before, frame)) return;
    }
  }

  #now(): number {
    return this.player.frame.value?.time ?? 0;
  }

  /** Takes back the last step. */
  async back(): Promise<void> {
    if (this.#told.value) {
      this.#told.value = false;
    } else if (this.player.frame.value?.canUndo) {
      await this.#walk.do(() => this.player.undo());
      this.#acts.value = this.#acts.value.slice(0, -1);
      this.#acted = this.#now();
    } else {
      this.guess.value = null;
    }
  }

  /** Takes in a new frame, and returns how long it is to be looked at. */
  #hear(): number {
    const { value: now } = this.player.frame;
    const before = this.#before;
    this.#before = now;
    return before && now && turns(before, now) ? rest : 0;
  }
}
