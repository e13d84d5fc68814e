import type { Frame } from "../engine/types";
import type { Player } from "../shared/player";
import { screenBlanked, togglePresenter } from "../shared/theme";
import { offerCommand } from "./command-line";
import { undoOrRedo } from "./controls";
import { view } from "./state";

/** Goes to the end of the previous step of the story. */
function previousStep(player: Player): void {
  const [before, current] = [
    undefined,
    ...(player.frame.value?.story.filter((step) => !step.isFuture) ?? []),
  ].slice(-2);
  if (before) void player.goTo(before.time, "finish");
  else if (current) void player.goTo(current.time - 1);
}

/** Plays the next step of the story, or skips to the end of the one that is playing. */
async function nextStep(player: Player): Promise<void> {
  const { beat, story, time } = player.frame.value as Frame;
  const next = story.find((step) => step.isFuture);
  if (beat.kind === "move") await player.goTo(time, "finish");
  else if (next) {
    await player.goTo(next.time);
    player.playOneMove();
  }
}

function toggleBlank(): void {
  screenBlanked.value = !screenBlanked.value;
}

/** The keys as they are shown, as the browser calls them, what they do, and how. ^ stands for Ctrl or Cmd. */
export const shortcuts: [string, string[], string, (player: Player) => unknown][] = [
  ["Space", [" "], "play or pause", (player) => player.togglePause()],
  ["→", ["arrowright"], "step to the next message or fsync", (player) => player.step()],
  ["←", ["arrowleft"], "step back", (player) => player.step("back")],
  ["Page Down", ["pagedown"], "play the next action or caption; press again to skip", nextStep],
  ["Page Up", ["pageup"], "go to the previous action or caption", previousStep],
  ["Ctrl Z", ["^z"], "undo", (player) => undoOrRedo(player, "undo")],
  ["Ctrl Y", ["^y"], "redo", (player) => undoOrRedo(player, "redo")],
  ["/", ["/"], "type a command", () => offerCommand()],
  ["B", ["b", "."], "blank the screen", toggleBlank],
  ["P", ["p"], "projector theme", togglePresenter],
];

export function handleKey(event: KeyboardEvent, player: Player): void {
  const target = event.target as Element;
  const key = (event.ctrlKey || event.metaKey ? "^" : "") + event.key.toLowerCase();
  const isTaken = target.closest(
    key === " " ? "input, textarea, select, dialog, button, summary" : "input, textarea, select, dialog",
  );
  if (isTaken || event.defaultPrevented || event.altKey || view.value === "Many runs" || !player.frame.value)
    return;

  const run = shortcuts.find(([, keys]) => keys.includes(key === "^z" && event.shiftKey ? "^y" : key))?.[3];
  if (run) event.preventDefault();
  run?.(player);
}
