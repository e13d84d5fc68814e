import type { Problem } from "../../engine/types";
import { still } from "../../shared/motion";
import type { Player } from "../../shared/playback/player";
import { selectTab } from "./active-tabs";
import { unopened } from "./draft";
import { chosen, scenarios } from "./examples";
import { say } from "./notice";
import { address, readAddress } from "./url-params";
import { pane } from "./view-state";

/** The maximum length of a scenario in bytes. With longer ones, the editor would be slow. */
export const longest = 4 << 20;

/** Seeks a newly opened run to the time in the URL, or else plays it from the scenario's start time. */
async function show(player: Player): Promise<void> {
  const { at } = readAddress(location.search, location.hash);
  player.pause();
  if (at !== null) return player.arrive(at);
  await player.toStart();
  if (!still) player.play();
}

/** Opens a bundled example. */
export async function openBundled(player: Player, name: string): Promise<void> {
  const scenario = scenarios.find((s) => s.name === name);
  if (!scenario) return;
  chosen.value = name;
  unopened.value = null;
  leaveLink();
  if (!(await player.open(scenario.text))) await show(player);
}

/**
 * Opens scenario text; from names its source in messages. Invalid text is shown in the editor with its
 * error.
 */
export async function openText(player: Player, text: string, from: string): Promise<boolean> {
  const problem = await player.open(text);
  if (problem) {
    unopened.value = { text, problem };
    selectTab("main", "scenario");
    pane.value = "main";
    say(`${from} can't be opened: ${sentence(problem)}`);
    return false;
  }
  chosen.value = "";
  unopened.value = null;
  if (!address.file) leaveLink();
  await show(player);
  return true;
}

/** Removes the link from the URL once a different run is open. */
function leaveLink(): void {
  if (location.hash !== "") history.replaceState(null, "", location.href.replace(/#.*$/, ""));
}

/** Opens a file that was chosen or dropped. */
export async function openFile(player: Player, file: File): Promise<void> {
  const name = file.name === "" ? "The file" : file.name;
  if (file.size > longest) {
    say(`${name} has ${mebibytes(file.size)}, but a scenario can have at most 4 MiB.`);
    return;
  }
  const bytes = new Uint8Array(await file.arrayBuffer());
  const text = decode(bytes);
  if (text === null) {
    say(`${name} is not a text file, so it can't be a scenario.`);
    return;
  }
  await openText(player, text, name);
}

/** Decodes UTF-8. Returns null if it is not text. */
function decode(bytes: Uint8Array): string | null {
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return text.includes("\0") ? null : text;
  } catch {
    return null;
  }
}

/** Opens a link. On failure, it shows a notice and keeps the current run. */
export async function openLink(player: Player, link: string): Promise<boolean> {
  const problem = await player.openLink(link);
  if (problem) {
    say(`The link can't be opened: ${sentence(problem)}`);
    return false;
  }
  chosen.value = "";
  unopened.value = null;
  await show(player);
  return true;
}

/** Formats an error, with its position in the scenario if it has one. */
export function sentence(problem: Problem): string {
  return `${place(problem)}${problem.text}`;
}

/** Formats the position of an error: "line 3, column 7: ", or "" if it has none. */
export function place({ line, column }: Problem): string {
  if (line < 1) return "";
  return column < 1 ? `line ${line}: ` : `line ${line}, column ${column}: `;
}

function mebibytes(size: number): string {
  return `${(size / (1 << 20)).toFixed(1)} MiB`;
}
