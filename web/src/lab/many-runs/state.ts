// The state of the tab. It outlives the components, so that the plot is still there after a replay.
import { signal } from "@preact/signals";
import type { Player, SavedRun } from "../../shared/playback/player";
import type { Dot } from "../../shared/plot/layout";
import { measures, noLeader } from "../../shared/plot/measures";
import { isManyRunsOpen, openGroup } from "../state/active-tabs";
import { draft } from "../state/draft";
import { currentExample } from "../state/examples";
import { highlightedViolation } from "../state/highlighted-violation";
import { showNotice } from "../state/notice";
import { captureRun, unsavedScenario } from "../state/saved-visit";
import { parseUrlParams } from "../state/url-params";
import { Experiment } from "./experiment";
import { firstQuestion, ownQuestion, type Question, seedCounts } from "./questions";

export const experiment = signal<Experiment | null>(null);
export const measure = signal(noLeader);
export const selection = signal<Pick<Dot, "variant" | "seed"> | null>(null);
/** The lab's run, as it was when the tab was opened. */
export const labQuestion = signal(firstQuestion);

/** The URL's fragment when the tab was last opened. */
let lastHash = "";
/** Whether the runs were stopped only because the tab was closed. */
let isSuspended = false;
/** The scenario of the replay in the lab, and what it has displaced. */
let replayed: { text: string; run: SavedRun; example: string; draft: typeof draft.value } | null = null;

export function selectMeasure(name: string): void {
  measure.value = measures.find((m) => m.name === name) ?? noLeader;
}

/** Replaces the experiment, and starts the new one. */
export function begin(next: Experiment): void {
  experiment.value?.close();
  experiment.value = next;
  selection.value = null;
  isSuspended = !isManyRunsOpen.value;
  if (!isSuspended) next.start();
}

export function ask(question: Question): void {
  selectMeasure(question.measure);
  begin(new Experiment(question.text, question.seeds));
}

/** Opens the tab with the experiment of a new link, or else with a run that has changed, or else as it was left. */
export async function enter(player: Player): Promise<void> {
  player.pause();
  const link = parseUrlParams("", location.hash === lastHash ? "" : location.hash);
  lastHash = location.hash;
  // After the Back button, the history's entry is the plot's again.
  const isReturn =
    replayed !== null && (history.state === "plot" || replayed.text === player.frame.value?.scenario);
  if (replayed) await endReplay(player);

  const own = ownQuestion(player);
  const hasChanged = own.text !== labQuestion.value.text;
  const isUntouched = currentExample.value === "first-visit" && !player.frame.value?.canUndo;
  labQuestion.value = own;

  if (link.measure !== "") {
    ask({ ...own, measure: link.measure, seeds: seedCounts.find((n) => n === link.seeds) ?? own.seeds });
  } else if (!experiment.value || (hasChanged && !isReturn)) {
    ask(isUntouched ? firstQuestion : own);
  } else if (isSuspended && isManyRunsOpen.value) {
    experiment.value.start();
  }
}

/** Frees the cores for the lab's own run. */
export function leave(): void {
  isSuspended = experiment.value?.isRunning.value ?? false;
  experiment.value?.stop();
}

/** Opens a run in the lab, paused where its measurement begins. */
export async function replay(player: Player, { variant, seed }: Dot, description: string): Promise<void> {
  const response = await experiment.value?.call({ kind: "replay", variant, seed });
  const frame = player.frame.value;
  if (!response || !frame || replayed) return; // a double click must not displace the first replay

  const { text = "", start = 0 } = response;
  replayed = { text, run: captureRun(frame), example: currentExample.value, draft: draft.value };
  unsavedScenario.value = text;
  const problem = response.problem ?? (await player.open(text));
  if (problem) {
    replayed = null;
    return showNotice(`The run can't be replayed: ${problem.text}`);
  }
  await player.simulateTo(start);

  currentExample.value = "";
  draft.value = null;
  highlightedViolation.value = null;
  openGroup.value = undefined;
  isManyRunsOpen.value = false;
  showNotice(`${description}. Your browser's Back button returns to the plot.`);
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
  if (state === "plot") isManyRunsOpen.value = true;
}

/** Gives the lab its own run back, unless the user has changed the replay or opened something else. */
async function endReplay(player: Player): Promise<void> {
  const ended = replayed;
  replayed = null;
  unsavedScenario.value = "";
  showNotice("");
  if (!ended || ended.text !== player.frame.value?.scenario) return;

  if (await player.restore(ended.run)) return;
  currentExample.value = ended.example;
  draft.value = ended.draft;
  highlightedViolation.value = null;
}
