// The visitor's moves on the front page.
import { computed } from "@preact/signals";
import { finish } from "../engine/opening";
import type { Frame } from "../engine/types";
import { saveVisit, setOpened, startAutosave } from "../lab/saved-visit";
import type { Player } from "../shared/player";
import { startStorage } from "../shared/storage";

/** Settles once the visitor's moves so far have been made. */
export let lastMove: Promise<unknown> | undefined;

/**
 * Makes a move once the previous one has played out, so that a second crash comes after the election. If the move is no
 * longer possible by then, as after a double click, nothing happens.
 */
export function act(player: Player, text: string, isPossible: (frame: Frame) => boolean): void {
  const isFirst = lastMove === undefined;
  lastMove = Promise.resolve(lastMove).then(async () => {
    await player.send(finish);
    const frame = player.frame.value;
    if (!frame || !isPossible(frame)) return;
    if (isFirst && !document.documentElement.hasAttribute("data-figure")) keepRun(player);
    await player.act(text);
  });
}

/** Saves the run from now on as one of the lab's, which therefore opens it however the visitor gets there. */
function keepRun(player: Player): void {
  startStorage();
  const scenario = player.saved.value;
  setOpened(player, { visit: { scenario, time: 0, draft: "", origin: scenario, isChanged: false } });
  startAutosave(player);
  computed(() => player.frame.value?.beat.kind).subscribe(() => saveVisit(player));
}
