import type { Player } from "../../shared/playback/player";
import { millisecond } from "../../shared/time";
import { zoomIn, zoomOut } from "../timeline/viewport";
import { lecture } from "./lecture-shortcuts";
import { raftscope } from "./raftscope-shortcuts";

/** What a shortcut's handler has access to. */
export interface Reach {
  player: Player;
  help: () => void;
  faster: (steps: number) => void;
}

/** A keyboard shortcut. The help dialog is generated from the same data. */
export interface Key {
  /** The key's name in the help dialog. A shortcut without one is not listed. */
  key: string;
  /** The key combinations that trigger it, in the format of keyCombination. */
  on: readonly string[];
  does: string;
  run: (reach: Reach) => void;
}

/** A section of the help dialog. */
export interface Keys {
  title: string;
  keys: readonly Key[];
}

const time: Keys = {
  title: "Time",
  keys: [
    { key: "Space", on: [" "], does: "play or pause", run: ({ player }) => player.toggle() },
    step("→", "ArrowRight", "one event forward", (player) => player.step(1)),
    step("←", "ArrowLeft", "one event back", (player) => player.step(-1)),
    step("Shift →", "Shift+ArrowRight", "one millisecond forward", (player) => player.nudge(millisecond)),
    step("Shift ←", "Shift+ArrowLeft", "one millisecond back", (player) => player.nudge(-millisecond)),
    ...finders("E", "election", "election"),
    ...finders("O", "commit", "commit"),
    ...finders("N", "response", "answer to a client"),
    ...finders("F", "fault", "fault"),
    ...finders("M", "caption", "caption or mark"),
    step("Home", "Home", "to the beginning", (player) => player.seek(0)),
    step("End", "End", "to the latest moment so far", (player) => player.seek(player.frame.value?.head ?? 0)),
    step("Z", "z", "zoom in on the timeline", ({ frame }) => frame.value && zoomIn(frame.value)),
    step("Shift Z", "Shift+z", "zoom out", ({ frame }) => frame.value && zoomOut(frame.value)),
    { key: "+ −", on: ["+"], does: "faster, slower", run: ({ faster }) => faster(1) },
    { key: "", on: ["-"], does: "", run: ({ faster }) => faster(-1) },
    step("Ctrl Z", "Ctrl+z", "undo the last action", (player) => player.undo()),
    {
      ...step("Ctrl Shift Z", "Ctrl+Shift+z", "redo it", (player) => player.redo()),
      on: ["Ctrl+Shift+z", "Ctrl+y"],
    },
  ],
};

const page: Keys = {
  title: "Page",
  keys: [{ key: "?", on: ["?"], does: "show this list", run: ({ help }) => help() }],
};

/** All shortcuts by topic. */
export const keys: readonly Keys[] = [time, raftscope, lecture, page];

function step(key: string, on: string, does: string, run: (player: Player) => unknown): Key {
  return { key, on: [on], does, run: ({ player }) => void run(player) };
}

/**
 * Returns two shortcuts: a letter that seeks to the next event of a kind, and Shift with it for the
 * previous one.
 */
function finders(letter: string, mark: Parameters<Player["find"]>[0], name: string): Key[] {
  const low = letter.toLowerCase();
  return [
    step(letter, low, `to the next ${name}`, (player) => player.find(mark, 1)),
    step(`Shift ${letter}`, `Shift+${low}`, `to the previous ${name}`, (player) => player.find(mark, -1)),
  ];
}

/**
 * Formats the pressed keys: "Shift+ArrowRight", "Ctrl+z". Characters such as "?" and "+" never get
 * "Shift+", because that depends on the keyboard layout.
 */
export function combination(event: KeyboardEvent): string {
  const letter = /^\p{L}$/u.test(event.key);
  const named = event.key.length > 1 || letter;
  const key = letter ? event.key.toLowerCase() : event.key;
  return [
    event.ctrlKey || event.metaKey ? "Ctrl+" : "",
    event.altKey ? "Alt+" : "",
    event.shiftKey && named ? "Shift+" : "",
    key,
  ].join("");
}

/** Runs the shortcut for a key press, and reports whether there was one. */
export function press(event: KeyboardEvent, player: Player, actions: Omit<Reach, "player">): boolean {
  if (event.defaultPrevented || isTaken(event.target, event.key)) return false;
  const pressed = combination(event);
  const found = keys.flatMap((k) => k.keys).find((k) => k.on.includes(pressed));
  found?.run({ player, ...actions });
  return found !== undefined;
}

/** Whether the focused element uses the key itself: text fields all keys, buttons the space bar, tabs and lists the arrows. */
function isTaken(target: EventTarget | null, key: string): boolean {
  if (!(target instanceof Element)) return false;
  if (target.closest("input:not([type=checkbox]), textarea, select, dialog, [role=menu]")) return true;
  if (key === " ") return target.closest("button, a, summary, input, [role=button]") !== null;
  return key.startsWith("Arrow") && target.closest("[role=tablist], [role=tree]") !== null;
}
