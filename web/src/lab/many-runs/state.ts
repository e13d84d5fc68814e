// The state of the view. It outlives the components, so that the plot is still there after a replay.

import { signal } from "@preact/signals";
import { measures, noLeader } from "../../engine/measures";
import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/player";
import type { Dot } from "../../shared/plot/layout";
import { openRun, resume } from "../open";
import { currentVisit, runShelf, type SavedVisit, shownVersion } from "../saved-visit";
import { view } from "../state";
import { parseUrlParams, urlParams } from "../url-params";
import { Experiment } from "./experiment";
import { firstQuestion, ownQuestion, type Question, readyQuestions, seedCounts } from "./questions";
import { parseVariants, variantShelf } from "./saved-variants";

export const experiment = signal<Experiment | null>(null);
export const measure = signal(noLeader);
export const selection = signal<Pick<Dot, "variant" | "seed"> | null>(null);
/** The lab's run, as it was when the view was opened. */
export const labQuestion = signal(firstQuestion);

/** The URL's fragment when the view was last opened. */
let lastHash = "";
/** Whether the runs were stopped only because the view was closed. */
let isSuspended = false;
/** The scenario of the replay in the lab, and the visit that it has displaced. */
let replayed: { text: string; displaced: SavedVisit | null } | null = null;

export function selectMeasure(name: string): void {
  measure.value = measures.find((m) => m.name === name) ?? noLeader;
}

/** Replaces the experiment, and starts the new one. */
export function begin(next: Experiment): void {
  experiment.value?.close();
  experiment.value = next;
  selection.value = null;
  isSuspended = view.value !== "Many runs";
  if (!isSuspended) next.start();
}

export function ask(question: Question): void {
  selectMeasure(question.measure);
  begin(new Experiment(question.text, question.seeds));
}

/** Opens the view with the experiment of a new link, or else with a run that has changed, or else as it was left. */
export async function enter(player: Player): Promise<void> {
  const link = parseUrlParams("", location.hash === lastHash ? "" : location.hash);
  lastHash = location.hash;
  // After the Back button, the history's entry is the plot's again.
  const isReturn = replayed !== null && (history.state === "plot" || replayed.text === player.saved.value);
  if (replayed) await endReplay(player);

  const { text = "" } = await player.send({ kind: "experiment" });
  const { setup } = player.frame.value as Frame;
  const own = ownQuestion(text, setup.hasMoves);
  const hasChanged = own.text !== labQuestion.value.text;
  const isUntouched = setup.isOwn && !setup.canUndo;
  const restored = experiment.value ? undefined : lastVariants(own, isUntouched);
  labQuestion.value = own;

  if (link.measure !== "") {
    ask({ ...own, measure: link.measure, seeds: seedCounts.find((n) => n === link.seeds) ?? own.seeds });
  } else if (restored !== undefined) {
    ask({ ...own, ...readyQuestions.find((q) => q.text === restored.base), text: restored.ran });
  } else if (!experiment.value || (hasChanged && !isReturn)) {
    ask(isUntouched ? firstQuestion : own);
  } else if (isSuspended && view.value === "Many runs") {
    experiment.value.start();
  }
}

/** Returns the variants that the visitor edited last, unless they have moved on to another run since. */
function lastVariants(own: Question, isUntouched: boolean) {
  const version = urlParams.embed ? undefined : variantShelf.current;
  const variants = parseVariants(version);
  const isNewerThanRun = (version?.time ?? 0) > (runShelf.current?.time ?? Infinity);
  return isUntouched || isNewerThanRun || variants?.base === own.text ? variants : undefined;
}

/** Frees the cores for the lab's own run. */
export function leave(): void {
  isSuspended = experiment.value?.isRunning.value ?? false;
  experiment.value?.stop();
}

/** Opens a run in the lab, paused where its measurement begins. */
export async function replay(player: Player, { variant, seed }: Dot, description: string): Promise<void> {
  const response = await experiment.value?.call({ kind: "replay", variant, seed });
  if (!response || replayed) return; // a double click must not displace the first replay

  const { text = "", start = 0 } = response;
  const visit = currentVisit(player);
  replayed = { text, displaced: visit && { visit, version: shownVersion() } };
  if (response.problem) player.notice.value = `The run can’t be replayed: ${response.problem.text}`;
  if (response.problem || !(await openRun(player, { kind: "open", text, time: Math.max(1, start) }))) {
    replayed = null;
    return;
  }

  replayed.text = player.saved.value; // the engine writes a visit anew
  player.notice.value = `${description}. Use your browser’s Back button to return to the plot.`;
  addHistoryEntry();
}

/** Makes the browser's Back button return to the plot. */
function addHistoryEntry(): void {
  addEventListener("popstate", onPopState);
  if (history.state === "replay") return;
  history.replaceState("plot", "");
  history.pushState("replay", "");
}

function onPopState({ state }: PopStateEvent): void {
  if (state === "plot") view.value = "Many runs";
}

/** Gives the lab its own run back, unless the user has changed the replay or opened something else. */
async function endReplay(player: Player): Promise<void> {
  const ended = replayed;
  replayed = null;
  player.notice.value = "";
  if (!ended || ended.text !== player.saved.value) return;

  if (ended.displaced) await resume(player, ended.displaced);
}
