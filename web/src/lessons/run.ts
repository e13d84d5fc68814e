import { batch, computed, signal } from "@preact/signals";
import type { Frame, Goal, Offer } from "../engine/types";
import { hasMilestone } from "../shared/playback/pacing";
import type { Player } from "../shared/playback/player";
import { SlowMotion } from "../shared/playback/slow-motion";
import { millisecond, second } from "../shared/time";
import type { LessonClient } from "./layout";

/**
 * The user's progress in a lesson: at the opening quiz question, at the task with index `goal`, or finished.
 */
export type LessonStep = { at: "question" } | { at: "goal"; goal: number } | { at: "end" };

/** The answer that is recorded when the user skips a lesson's opening quiz question. */
const noGuess = "";

/**
 * The maximum playback speed while waiting for the user, in simulated seconds per second. It is low enough
 * to see heartbeats.
 */
const waitingSpeed = 1 / 40;

/** The minimum simulated time between two actions when the user steps through a lesson by keyboard. */
const minActionGap = 500 * millisecond;

/**
 * How long a lesson waits for a user action, such as isolating the leader, to have its effect before showing
 * the action's button again. In simulated nanoseconds.
 */
const actionTimeout = 10 * second;

/** The maximum number of clients drawn in a lesson's cluster diagram. */
const maxClients = 4;

/** How long playback freezes after an election, crash or partition, so that the user notices it. */
const milestoneHoldMs = 1500;

/** Whether `a` and `b` are the same stage of a lesson: its quiz question, the same task, or its end. */
function isSameStep(a: LessonStep, b: LessonStep): boolean {
  return a.at === b.at && (a.at !== "goal" || b.at !== "goal" || a.goal === b.goal);
}

/** A lesson in progress: its simulation, the user's quiz answer and actions, and the current step. */
export class LessonRun {
  readonly player: Player;
  /** The user's answer to the lesson's opening quiz question, or null if there is none yet. */
  readonly guess = signal<string | null>(null);
  /** The actions that the user has performed, each prefixed with the index of its task: "0 isolate S1". */
  readonly #performed = signal<readonly string[]>([]);
  readonly paused = signal(false);
  /** Whether the lesson's closing explanation stays hidden until the user asks for it, as in a lecture. */
  readonly #defersExplanation: () => boolean;
  readonly #explanationRevealed = signal(false);
  /** The simulator's error message for the user's last action, or "" if the action succeeded. */
  readonly problem = signal("");
  readonly #playback: SlowMotion;
  readonly #reducedMotion: boolean;
  readonly #scenario: string;
  #previousFrame: Frame | null = null;
  /** The simulated time of the user's last action, such as isolating a member, in nanoseconds. */
  #lastActionAt = Number.NEGATIVE_INFINITY;
  /** Whether next() is running. Further calls are ignored until it returns. */
  #stepping = false;

  constructor(player: Player, scenario: string, reducedMotion: boolean, defersExplanation: () => boolean) {
    this.player = player;
    this.#scenario = scenario;
    this.#reducedMotion = reducedMotion;
    this.#defersExplanation = defersExplanation;
    this.#playback = new SlowMotion(player, reducedMotion, () => this.#onFrame());
  }

  /**
   * The simulation state to display. It is null until this lesson's scenario is loaded, so that another
   * lesson's state is never shown.
   */
  readonly frame = computed(() => (this.#isOpen.value ? this.player.frame.value : null));
  readonly #isOpen = signal(false);
  readonly lesson = computed(() => this.frame.value?.lesson);
  /** The quiz question that opens the lesson. */
  readonly question = computed(() => this.lesson.value?.question);

  /** The user's progress: at the opening quiz question, at one of the lesson's tasks, or finished. */
  readonly step = computed((): LessonStep => {
    const lesson = this.lesson.value;
    if (!lesson || (this.question.value && this.guess.value === null)) return { at: "question" };
    const goal = lesson.goals.findIndex((g) => !g.reached);
    if (goal >= 0) return { at: "goal", goal };
    return this.#defersExplanation() && !this.#explanationRevealed.value
      ? { at: "goal", goal: lesson.goals.length - 1 }
      : { at: "end" };
  });

  /**
   * The actions, such as "isolate S1", to offer as buttons for the lesson's current task. Each client or
   * member gets at most one button at a time.
   */
  readonly offers = computed((): readonly Offer[] => {
    const goal = this.#currentGoal();
    if (!goal || goal.reached) return [];
    const remaining = goal.offers.filter((o) => !this.#performed.value.includes(this.#actionKey(o.action)));
    const all = remaining.length > 0 || !this.#actionTimedOut() ? remaining : goal.offers;
    const target = (o: Offer) => o.client || o.member;
    return all.filter((o, i) => all.findIndex((other) => target(other) === target(o)) === i);
  });

  /** All clients of the lesson, each with the first member that it contacts. */
  readonly clients = computed((): readonly LessonClient[] => {
    const known = new Map(this.#clientMembers);
    const add = (to: Map<string, number>, name: string, member: number) => {
      if (!to.has(name) && name !== "" && name !== "you" && member > 0) to.set(name, member);
    };
    for (const c of this.frame.value?.clients ?? []) add(known, c.name, c.member);
    for (const o of this.offers.value) add(known, o.client, o.member);
    this.#clientMembers = known;
    // Include clients that only appear in the lesson's later tasks, so that the diagram's layout stays
    // stable.
    const all = new Map(known);
    for (const o of this.lesson.value?.goals.flatMap((g) => g.offers) ?? []) add(all, o.client, o.member);
    return [...all].map(([name, member]) => ({ name, member })).slice(0, maxClients);
  });
  /** The ID of the first member that each client contacted, by client name. */
  #clientMembers: ReadonlyMap<string, number> = new Map();

  /** Returns the task that the user is working on, or undefined during the quiz and after the lesson. */
  #currentGoal(): Goal | undefined {
    const step = this.step.value;
    return step.at === "goal" ? this.lesson.value?.goals[step.goal] : undefined;
  }

  /**
   * Returns `action` prefixed with the index of the lesson's current task, so that the same action is
   * tracked separately for each task.
   */
  #actionKey(action: string): string {
    const step = this.step.value;
    return `${step.at === "goal" ? step.goal : ""} ${action}`;
  }

  /** Whether the user's last action was more than actionTimeout ago, in simulated time. */
  #actionTimedOut(): boolean {
    return this.#now() > this.#lastActionAt + actionTimeout;
  }

  /** Starts or restarts the lesson. */
  async start(): Promise<void> {
    await this.#playback.update(async () => {
      const problem = await this.player.open(this.#scenario);
      this.problem.value = problem?.text ?? "";
      if (problem) return;
      await this.player.simulateTo(this.player.frame.value?.lesson?.question?.at ?? 0);
      batch(() => {
        this.#isOpen.value = true;
        this.guess.value = null;
        this.#clientMembers = new Map();
        this.#performed.value = [];
        this.#lastActionAt = Number.NEGATIVE_INFINITY;
        this.#explanationRevealed.value = false;
        this.paused.value = false;
      });
    });
  }

  /** Records the user's answer to the opening quiz question, which starts the lesson's first task. */
  submitGuess(choice: string): void {
    this.guess.value = choice;
  }

  /** Advances playback by `milliseconds` of real time. */
  tick(milliseconds: number): void {
    if (this.paused.value) return;
    const goal = this.#currentGoal();
    const inProgress = goal && !goal.reached && (goal.offers.length === 0 || !this.#actionTimedOut());
    if (inProgress) this.#playback.tick(milliseconds);
    else if (!this.#reducedMotion) this.#playback.tick(milliseconds, waitingSpeed);
  }

  /** Applies `action`, such as "crash S2", to the simulated cluster, and resumes playback. */
  async act(action: string): Promise<void> {
    await this.#playback.update(() => this.#perform(action));
    this.paused.value = false;
  }

  /** Applies `action` to the simulated cluster. Records it in #performed, or its error in this.problem. */
  async #perform(action: string): Promise<void> {
    const name = this.#actionKey(action);
    const problem = await this.player.act(action);
    this.problem.value = problem?.text ?? "";
    if (problem) return;
    this.#lastActionAt = this.#now();
    this.#performed.value = [...this.#performed.value, name];
  }

  /**
   * Moves the lesson forward by one step. Depending on the user's progress, it skips the opening quiz,
   * performs the next suggested action, simulates until an action takes effect, or reveals the closing
   * explanation.
   */
  async next(): Promise<void> {
    if (this.#stepping || !this.frame.value) return;
    this.#stepping = true;
    const offer = this.offers.value[0];
    if (this.step.value.at === "question") this.guess.value ??= noGuess;
    else if (this.#currentGoal()?.reached) this.#explanationRevealed.value = true;
    else if (this.step.value.at === "goal") {
      await this.#playback.update(async () => {
        // Simulate a while before performing another action, because the previous action may yet complete
        // the lesson's current task.
        const before = this.step.value;
        if (offer)
          await this.#advanceUntil(
            this.#lastActionAt + minActionGap,
            () => !isSameStep(before, this.step.value),
          );
        else
          await this.#advanceUntil(
            this.#now() + actionTimeout,
            (old, now) => hasMilestone(old, now) || !isSameStep(before, this.step.value),
          );
        if (offer && isSameStep(before, this.step.value)) await this.#perform(offer.action);
      });
    }
    this.#stepping = false;
  }

  /**
   * Advances to the simulated time `until`. Stops early once `shouldStop`, given the initial and the
   * current simulation state, returns true.
   */
  async #advanceUntil(until: number, shouldStop: (before: Frame, after: Frame) => boolean): Promise<void> {
    const before = this.player.frame.value;
    while (before && this.#now() < until) {
      const { frame, problem } = await this.player.request({ kind: "advance", time: 20 * millisecond });
      if (!frame || problem || shouldStop(before, frame)) return;
    }
  }

  /** Returns the playback position, in simulated nanoseconds. */
  #now(): number {
    return this.player.frame.value?.time ?? 0;
  }

  /** Goes back one step: hides the final explanation, undoes an action, or reopens the quiz question. */
  async back(): Promise<void> {
    if (this.#explanationRevealed.value) {
      this.#explanationRevealed.value = false;
    } else if (this.player.frame.value?.canUndo) {
      await this.#playback.update(() => this.player.undo());
      this.#performed.value = this.#performed.value.slice(0, -1);
      this.#lastActionAt = this.#now();
    } else {
      this.guess.value = null;
    }
  }

  /** Returns how many milliseconds to freeze playback for a new event such as a crash, or 0 if none. */
  #onFrame(): number {
    const { value: now } = this.player.frame;
    const before = this.#previousFrame;
    this.#previousFrame = now;
    return before && now && hasMilestone(before, now) ? milestoneHoldMs : 0;
  }
}
