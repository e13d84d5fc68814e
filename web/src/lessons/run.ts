import { batch, computed, signal } from "@preact/signals";
import type { Frame, Goal, Offer } from "../engine/types";
import { turns } from "../shared/playback/pacing";
import type { Player } from "../shared/playback/player";
import { Walk } from "../shared/playback/slow-motion";
import { millisecond, second } from "../shared/time";
import type { Guest } from "./layout";

/** The user's position in a lesson: at the question, at a goal, or finished. */
export type Step = { at: "question" } | { at: "goal"; goal: number } | { at: "end" };

/** The guess of a user who skips the question. */
export const noGuess = "";

/** The speed limit for idle time while waiting for the user. Heartbeats stay visible at this speed. */
const idle = 1 / 40;

/** The minimum time between two actions performed by next, in simulated nanoseconds. */
const effect = 500 * millisecond;

/**
 * How long an action may take to have its effect, in simulated nanoseconds. After that, it is offered
 * again.
 */
const patience = 10 * second;

/** The number of clients that fit into the figure. */
const mostGuests = 4;

/** How long playback holds after a key event. */
const rest = 1500;

function same(a: Step, b: Step): boolean {
  return a.at === b.at && (a.at !== "goal" || b.at !== "goal" || a.goal === b.goal);
}

/** A lesson in progress: the simulation, the user's guess and actions, and the current step. */
export class LessonRun {
  readonly player: Player;
  /** The chosen answer, null before one is chosen. */
  readonly guess = signal<string | null>(null);
  /** The actions performed so far, as returned by actionKey. */
  readonly #acts = signal<readonly string[]>([]);
  readonly paused = signal(false);
  /** Whether the explanation stays hidden until the user advances to it, as in a lecture. */
  readonly #waits: () => boolean;
  readonly #told = signal(false);
  /** Why the last action was rejected, "" if it was not. */
  readonly problem = signal("");
  readonly #walk: Walk;
  readonly #still: boolean;
  readonly #scenario: string;
  #before: Frame | null = null;
  /** The simulated time of the last action. */
  #acted = Number.NEGATIVE_INFINITY;
  /** Whether a call of next is in progress. */
  #steps = false;

  constructor(player: Player, scenario: string, still: boolean, waits: () => boolean) {
    this.player = player;
    this.#scenario = scenario;
    this.#still = still;
    this.#waits = waits;
    this.#walk = new Walk(player, still, () => this.#hear());
  }

  /**
   * The frame to show. Null until the run is open, because the player may still hold another lesson's
   * frame.
   */
  readonly frame = computed(() => (this.#isOpen.value ? this.player.frame.value : null));
  readonly #isOpen = signal(false);
  readonly lesson = computed(() => this.frame.value?.lesson);
  /** The quiz question that opens the lesson. */
  readonly question = computed(() => this.lesson.value?.question);

  readonly step = computed((): Step => {
    const lesson = this.lesson.value;
    if (!lesson || (this.question.value && this.guess.value === null)) return { at: "question" };
    const goal = lesson.goals.findIndex((g) => !g.reached);
    if (goal >= 0) return { at: "goal", goal };
    return this.#waits() && !this.#told.value ? { at: "goal", goal: lesson.goals.length - 1 } : { at: "end" };
  });

  /**
   * The actions on offer for the current goal: the first one not yet performed for each client and member.
   */
  readonly offers = computed((): readonly Offer[] => {
    const goal = this.#goal();
    if (!goal || goal.reached) return [];
    const left = goal.offers.filter((o) => !this.#acts.value.includes(this.#nameOf(o.action)));
    const all = left.length > 0 || !this.#isOver() ? left : goal.offers;
    const place = (o: Offer) => o.client || o.member;
    return all.filter((o, i) => all.findIndex((other) => place(other) === place(o)) === i);
  });

  /** All clients of the lesson, each with the first member that it contacts. */
  readonly guests = computed((): readonly Guest[] => {
    const known = new Map(this.#guests);
    const add = (to: Map<string, number>, name: string, member: number) => {
      if (!to.has(name) && name !== "" && name !== "you" && member > 0) to.set(name, member);
    };
    for (const c of this.frame.value?.clients ?? []) add(known, c.name, c.member);
    for (const o of this.offers.value) add(known, o.client, o.member);
    this.#guests = known;
    // Reserve room for the clients of later goals, so that the layout stays stable.
    const all = new Map(known);
    for (const o of this.lesson.value?.goals.flatMap((g) => g.offers) ?? []) add(all, o.client, o.member);
    return [...all].map(([name, member]) => ({ name, member })).slice(0, mostGuests);
  });
  #guests: ReadonlyMap<string, number> = new Map();

  #goal(): Goal | undefined {
    const step = this.step.value;
    return step.at === "goal" ? this.lesson.value?.goals[step.goal] : undefined;
  }

  /** Qualifies an action with the current goal, because another goal may need the same action again. */
  #nameOf(action: string): string {
    const step = this.step.value;
    return `${step.at === "goal" ? step.goal : ""} ${action}`;
  }

  /** Whether actionTimeout has elapsed since the last action. */
  #isOver(): boolean {
    return this.#now() > this.#acted + patience;
  }

  /** Starts or restarts the lesson. */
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

  /** Records the answer to the quiz question, which advances to the first goal. */
  answer(choice: string): void {
    this.guess.value = choice;
  }

  /** Advances playback by a tick of real time. */
  tick(milliseconds: number): void {
    if (this.paused.value) return;
    const goal = this.#goal();
    const goesOn = goal && !goal.reached && (goal.offers.length === 0 || !this.#isOver());
    if (goesOn) this.#walk.tick(milliseconds);
    else if (!this.#still) this.#walk.tick(milliseconds, idle);
  }

  /** Performs an action, given in scenario syntax, and resumes playback. */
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

  /**
   * Advances by one step: skips the question, performs the next action, runs to its effect, or reveals the
   * explanation.
   */
  async next(): Promise<void> {
    if (this.#steps || !this.frame.value) return;
    this.#steps = true;
    const offer = this.offers.value[0];
    if (this.step.value.at === "question") this.guess.value ??= noGuess;
    else if (this.#goal()?.reached) this.#told.value = true;
    else if (this.step.value.at === "goal") {
      await this.#walk.do(async () => {
        // Let the previous action take effect first. That alone may reach the goal.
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

  /** Advances to the given time, or until the predicate holds. */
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

  /** Undoes the last step. */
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

  /** Returns how many milliseconds to hold the new frame. */
  #hear(): number {
    const { value: now } = this.player.frame;
    const before = this.#before;
    this.#before = now;
    return before && now && turns(before, now) ? rest : 0;
  }
}
