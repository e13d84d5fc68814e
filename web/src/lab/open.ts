// The ways in which a run gets into the lab. After an error, the old one goes on.

import { isSingleFile } from "../engine/load";
import type { Command } from "../engine/types";
import { toBase64 } from "../shared/base64";
import { formatProblem, type Player } from "../shared/player";
import { bugSearch } from "./bug-search";
import { questions } from "./questions";
import { pendingSwitches, type SavedVisit, saveVisit, setOpened } from "./saved-visit";
import { draft, onStage, pane, storeMember, view } from "./state";
import { isShown, parseUrlParams, urlParams } from "./url-params";

const maxScenarioBytes = 4 << 20;

/** Saves the run on the screen, and suspends saving while `open` replaces it. */
async function switchRun(player: Player, open: () => Promise<boolean>): Promise<boolean> {
  // A move that's on its way to the engine still belongs to the old run.
  player.afterQueue(() => {
    saveVisit(player);
    pendingSwitches.value++;
  });
  const isOpen = await open();
  pendingSwitches.value--;
  return isOpen;
}

/**
 * Opens a run, and returns whether that has worked. `source` names it in an error. If the visitor has made the run on
 * another page, the command's `isOwn` adds it to their recent runs.
 */
export function openRun(player: Player, command: Command, source = "The run"): Promise<boolean> {
  const { isOwn = false } = command;
  return switchRun(player, async () => {
    const { problem } = await player.open(command);
    if (problem) {
      player.notice.value = `${source} can’t be opened: ${formatProblem(problem)}`;
      return false;
    }

    const scenario = player.saved.value;
    const origin = originOf(command, scenario);
    draft.value = null;
    setOpened(player, { visit: { scenario, time: 0, draft: "", origin, isChanged: isOwn } }, isOwn);
    resetView(origin);
    return true;
  });
}

/** A new cluster has no origin, whereas the attack on a rule is somebody else's scenario. */
function originOf({ kind, text = "" }: Command, scenario: string): string {
  if (kind === "example") return /^\d+$/.test(text) ? "" : scenario;
  return kind === "open" || kind === "openLink" ? text : "";
}

function resetView(origin: string): void {
  bugSearch.stop();
  storeMember.value = 0;
  onStage.value = questions.some((q) => q.scenario === origin && q.isAboutStore) ? "Store" : "Cluster";
  pane.value = "Story";
  if (!urlParams.embed) view.value = "Cluster";
}

/** Continues a visit, and returns whether that has worked. */
export function resume(player: Player, { visit, version }: SavedVisit): Promise<boolean> {
  return switchRun(player, async () => {
    const { mark } = visit;
    const time = Math.max(1, mark?.time ?? visit.time); // with 0, the engine would choose the time
    const { problem } = await player.open({ kind: "open", text: visit.scenario, time }, true);
    if (problem) {
      const advice = version ? " You can download it from “Recent runs” in the menu." : "";
      player.notice.value = `Your saved run can’t be opened: ${formatProblem(problem)}.${advice}`;
      return false;
    }

    const frame = player.frame.value;
    const hasDiverged = mark !== undefined && frame?.time === mark.time && frame.hash !== mark.hash;
    draft.value = visit.draft === "" ? null : { text: visit.draft, problem: null };
    setOpened(player, { visit: { ...visit, scenario: player.saved.value }, version });

    if (time > Math.max(1, visit.time)) await player.goTo(visit.time);
    if (hasDiverged)
      player.notice.value =
        "Your saved actions are intact, but they play out differently in this version of Castaway.";
    return true;
  });
}

/** Switches to one of the recent runs. */
export async function returnToRun(player: Player, saved: SavedVisit | undefined): Promise<void> {
  if (!saved || !(await resume(player, saved))) return;
  clearAddress();
  if (saved.visit.draft !== "" && isShown("Scenario")) view.value = "Scenario";
  else if (view.value === "Many runs") view.value = "Cluster";
}

/** Removes the run from the address. The single file needs a fragment that says "the lab". */
export function clearAddress(): void {
  setFragment(isSingleFile() ? "#lab" : "");
}

function setFragment(fragment: string): void {
  if (location.hash !== fragment)
    history.replaceState(visitedState, "", location.href.replace(/#.*$/, "") + fragment);
}

/** The browser keeps a history entry's state across a reload and Back, but following a link starts without one. */
const visitedState = "visited";

/** Whether the lab has opened this history entry before. */
export const isRevisit = () => history.state !== null;

export function markVisited(): void {
  if (!isRevisit()) history.replaceState(visitedState, "");
}

/** Opens a run that the address does not lead to, and returns whether that has worked. */
export async function replaceRun(player: Player, command: Command, source?: string): Promise<boolean> {
  const isOpen = await openRun(player, command, source);
  if (isOpen) clearAddress();
  return isOpen;
}

async function loadQuestion(player: Player, name: string, at: number | null): Promise<boolean> {
  const question = questions.find((q) => q.name === name);
  if (!question) {
    player.notice.value = `There is no question “${name.slice(0, 40)}”.`;
    return false;
  }
  return openRun(player, { kind: "open", text: question.scenario, ...(at && { time: at }) });
}

/** Plays a question from its start, and puts it into the address. */
export async function openQuestion(player: Player, name: string): Promise<void> {
  if (await loadQuestion(player, name, null)) setFragment(`#q=${name}`);
}

/** Opens the question in the address, and returns whether there is one of that name. */
export async function openLinkedQuestion(player: Player): Promise<boolean> {
  const { question, at, showsLogs } = parseUrlParams(location.search, location.hash);
  const isOpen = await loadQuestion(player, question, at);
  if (isOpen && showsLogs) onStage.value = "Logs";
  return isOpen;
}

/** Opens the attack on a rule, or a new cluster with a number of members. */
export const openExample = (player: Player, name: string | number) =>
  replaceRun(player, { kind: "example", text: String(name) });

/** Opens the link in the address. */
export async function openLink(player: Player): Promise<boolean> {
  const { link, at, measure, showsLogs, isOwn } = parseUrlParams(location.search, location.hash);
  // Without a time, the engine chooses one, and may search the whole run for a violation. An experiment does not need
  // that, so it opens at the start. The engine takes 0 for no time, so the start is sent as 1 ns.
  const time = at ?? (measure === "" ? null : 0);
  const isOpen = await openRun(
    player,
    { kind: "openLink", text: link, isOwn, ...(time !== null && { time: Math.max(1, time) }) },
    "The link",
  );
  if (isOpen && showsLogs) onStage.value = "Logs";
  if (isOpen && measure !== "") view.value = "Many runs";
  return isOpen;
}

export function chooseFile(player: Player): void {
  const input = Object.assign(document.createElement("input"), { type: "file" });
  input.onchange = () => input.files?.[0] && openFile(player, input.files[0]);
  input.click();
}

export async function openFile(player: Player, file: File): Promise<void> {
  const name = file.name || "The file";
  if (file.size > maxScenarioBytes) {
    player.notice.value = `${name} is ${(file.size / (1 << 20)).toFixed(1)} MiB, but a scenario can be at most 4 MiB.`;
    return;
  }

  const { text = "", problem } = await player.send({ kind: "decode", text: await toBase64(file) });
  if (problem) player.notice.value = `${name} can’t be opened: ${formatProblem(problem)}`;
  else await replaceRun(player, { kind: "open", text }, name);
}
