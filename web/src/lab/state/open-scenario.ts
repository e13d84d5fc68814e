import type { Problem } from "../../engine/types";
import { prefersReducedMotion } from "../../shared/motion";
import type { Player } from "../../shared/playback/player";
import { isManyRunsOpen, selectTab } from "./active-tabs";
import { draft } from "./draft";
import { currentExample, examples } from "./examples";
import { highlightedViolation } from "./highlighted-violation";
import { showNotice } from "./notice";
import { openedTask } from "./opened-task";
import { parseUrlParams, urlParams } from "./url-params";

/** The maximum size of a scenario in bytes. Larger scenarios would make the editor slow. */
export const maxScenarioBytes = 4 << 20;

/** Seeks a newly opened run to the time in the URL, or else plays it from the scenario's start time. */
async function startPlayback(player: Player): Promise<void> {
  const { at } = parseUrlParams(location.search, location.hash);
  player.pause();
  isManyRunsOpen.value = false;
  if (at !== null) {
    await player.simulateTo(at);
    // A link to the moment of a violation explains it, as playing up to that moment would.
    if (!urlParams.embed) highlightedViolation.value = player.frame.peek()?.verdict.cause ?? null;
    return;
  }
  await player.seekToStart();
  if (!prefersReducedMotion) player.play();
}

/** Opens a bundled example. */
export async function openExample(player: Player, name: string): Promise<void> {
  const scenario = examples.find((s) => s.name === name);
  if (!scenario) return;
  currentExample.value = name;
  openedTask.value = "";
  draft.value = null;
  clearUrlFragment();
  if (!(await player.open(scenario.text))) await startPlayback(player);
}

/**
 * Opens the scenario `text` and returns whether it is valid. If not, shows it in the editor with its error.
 * `from` names its source in the error message.
 */
export async function openText(player: Player, text: string, from: string): Promise<boolean> {
  const problem = await player.open(text);
  if (problem) {
    draft.value = { text, problem };
    selectTab("scenario", "scenario");
    showNotice(`${from} can't be opened: ${formatProblem(problem)}`);
    return false;
  }
  currentExample.value = "";
  draft.value = null;
  openedTask.value = text;
  if (!urlParams.file) clearUrlFragment();
  await startPlayback(player);
  return true;
}

/** Removes the URL's fragment, so that it no longer encodes a run that has been replaced. */
function clearUrlFragment(): void {
  if (location.hash !== "") history.replaceState(null, "", location.href.replace(/#.*$/, ""));
}

/** Opens `file` as a scenario, or shows a notice if it is too large, binary or invalid. */
export async function openFile(player: Player, file: File): Promise<void> {
  const name = file.name === "" ? "The file" : file.name;
  if (file.size > maxScenarioBytes) {
    showNotice(`${name} has ${formatMiB(file.size)}, but a scenario can have at most 4 MiB.`);
    return;
  }
  const bytes = new Uint8Array(await file.arrayBuffer());
  const text = decodeText(bytes);
  if (text === null) {
    showNotice(`${name} is not a text file, so it can't be a scenario.`);
    return;
  }
  await openText(player, text, name);
}

/** Decodes `bytes` as UTF-8. Returns null if they are invalid or contain a NUL. */
function decodeText(bytes: Uint8Array): string | null {
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return text.includes("\0") ? null : text;
  } catch {
    return null;
  }
}

/** Opens the run encoded in the share link `link`. On failure, shows a notice and returns false. */
export async function openLink(player: Player, link: string): Promise<boolean> {
  const problem = await player.openLink(link);
  if (problem) {
    showNotice(`The link can't be opened: ${formatProblem(problem)}`);
    return false;
  }
  currentExample.value = "";
  draft.value = null;
  openedTask.value = link;
  await startPlayback(player);
  if (parseUrlParams("", location.hash).measure !== "") isManyRunsOpen.value = true;
  return true;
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

/** Formats `size`, given in bytes, as in "4.0 MiB". */
function formatMiB(size: number): string {
  return `${(size / (1 << 20)).toFixed(1)} MiB`;
}
