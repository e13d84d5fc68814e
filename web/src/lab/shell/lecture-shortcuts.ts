import { signal } from "@preact/signals";
import { still } from "../../shared/motion";
import type { Player } from "../../shared/playback/player";
import { togglePresenter } from "../../shared/theme";
import type { Keys } from "./shortcuts";

/** Whether the screen is black, so that the audience looks at the speaker. */
export const blank = signal(false);

/** Plays to the next caption or mark. Jumps there if it is already doing so, or with reduced motion. */
function next(player: Player): void {
  const frame = player.frame.value;
  const mark = frame?.tracks?.marks.find((m) => m.time > frame.time);
  if (!mark || still || player.playsTo(mark.time)) void player.find("caption", 1);
  else player.playTo(mark.time);
}

/** Shortcuts for slide remotes, which send Page Up, Page Down, and B for a black screen. */
export const lecture: Keys = {
  title: "Lecture",
  keys: [
    {
      key: "Page Down",
      on: ["PageDown"],
      does: "play to the next caption or mark; once more: be there at once",
      run: ({ player }) => next(player),
    },
    {
      key: "Page Up",
      on: ["PageUp"],
      does: "to the previous caption or mark",
      run: ({ player }) => void player.find("caption", -1),
    },
    {
      key: "B",
      on: ["b", "."],
      does: "turn the screen black, or on again",
      run: () => {
        blank.value = !blank.value;
      },
    },
    {
      key: "P",
      on: ["p"],
      does: "presenter theme: large text, one part of the page at a time",
      run: togglePresenter,
    },
  ],
};
