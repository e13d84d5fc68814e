import { prefersReducedMotion } from "../../shared/motion";
import type { Player } from "../../shared/playback/player";
import { screenBlanked, togglePresenter } from "../../shared/theme";
import type { ShortcutGroup } from "./shortcut-types";

/**
 * Plays until the next caption or bookmark that the scenario defines. It jumps there without animation if
 * called again on the way, or if the user prefers reduced motion.
 */
function playToNextMark(player: Player): void {
  const frame = player.frame.value;
  const mark = frame?.tracks?.marks.find((m) => m.time > frame.time);
  if (!mark || prefersReducedMotion || player.isPlayingTo(mark.time)) void player.find("caption", 1);
  else player.playTo(mark.time);
}

/** Shortcuts for slide remotes, which send Page Up, Page Down, and B for a black screen. */
export const lectureShortcuts: ShortcutGroup = {
  title: "Lecture",
  shortcuts: [
    {
      label: "Page Down",
      combinations: ["PageDown"],
      description: "play to the next caption or mark; press again to jump there",
      run: ({ player }) => playToNextMark(player),
    },
    {
      label: "Page Up",
      combinations: ["PageUp"],
      description: "to the previous caption or mark",
      run: ({ player }) => void player.find("caption", -1),
    },
    {
      label: "B",
      combinations: ["b", "."],
      description: "blank or unblank the screen",
      run: () => {
        screenBlanked.value = !screenBlanked.value;
      },
    },
    {
      label: "P",
      combinations: ["p"],
      description: "presenter theme: large text, more contrast",
      run: togglePresenter,
    },
  ],
};
