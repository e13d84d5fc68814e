import type { Player } from "../../shared/playback/player";
import { millisecond } from "../../shared/time";
import { zoomIn, zoomOut } from "../timeline/viewport";
import { lectureShortcuts } from "./lecture-shortcuts";
import { raftscopeShortcuts } from "./raftscope-shortcuts";
import type { Shortcut, ShortcutContext, ShortcutGroup } from "./shortcut-types";

/** The keyboard shortcuts for playing, seeking, zooming and undoing. */
const playbackShortcuts: ShortcutGroup = {
  title: "Time",
  shortcuts: [
    {
      label: "Space",
      combinations: [" "],
      description: "play or pause",
      run: ({ player }) => player.toggle(),
    },
    playerShortcut("→", "ArrowRight", "one event forward", (player) => player.step(1)),
    playerShortcut("←", "ArrowLeft", "one event back", (player) => player.step(-1)),
    playerShortcut("Shift →", "Shift+ArrowRight", "one millisecond forward", (player) =>
      player.seekBy(millisecond),
    ),
    playerShortcut("Shift ←", "Shift+ArrowLeft", "one millisecond back", (player) =>
      player.seekBy(-millisecond),
    ),
    ...findShortcuts("E", "election", "election"),
    ...findShortcuts("O", "commit", "commit"),
    ...findShortcuts("N", "response", "response to a client"),
    ...findShortcuts("F", "fault", "fault"),
    ...findShortcuts("M", "caption", "caption or mark"),
    playerShortcut("Home", "Home", "to the beginning", (player) => player.seek(0)),
    playerShortcut("End", "End", "to the latest moment so far", (player) =>
      player.seek(player.frame.value?.head ?? 0),
    ),
    playerShortcut("Z", "z", "zoom in on the timeline", ({ frame }) => frame.value && zoomIn(frame.value)),
    playerShortcut("Shift Z", "Shift+z", "zoom out", ({ frame }) => frame.value && zoomOut(frame.value)),
    {
      label: "+ −",
      combinations: ["+"],
      description: "faster, slower",
      run: ({ changeSpeed }) => changeSpeed(1),
    },
    { label: "", combinations: ["-"], description: "", run: ({ changeSpeed }) => changeSpeed(-1) },
    playerShortcut("Ctrl Z", "Ctrl+z", "undo the last action", (player) => player.undo()),
    {
      ...playerShortcut("Ctrl Shift Z", "Ctrl+Shift+z", "redo it", (player) => player.redo()),
      combinations: ["Ctrl+Shift+z", "Ctrl+y"],
    },
  ],
};

/** The "General" section of the keyboard shortcuts, which has the key that opens the help dialog. */
const generalShortcuts: ShortcutGroup = {
  title: "General",
  shortcuts: [{ label: "?", combinations: ["?"], description: "show this list", run: ({ help }) => help() }],
};

/** All shortcuts by topic. */
export const shortcutGroups: readonly ShortcutGroup[] = [
  playbackShortcuts,
  raftscopeShortcuts,
  lectureShortcuts,
  generalShortcuts,
];

/**
 * Returns a shortcut that calls `run` when `combination` is pressed. `key` is its label in the help dialog.
 */
function playerShortcut(
  key: string,
  combination: string,
  description: string,
  run: (player: Player) => unknown,
): Shortcut {
  return { label: key, combinations: [combination], description, run: ({ player }) => void run(player) };
}

/**
 * Returns two shortcuts: `letter` seeks to the next event of `eventKind`, such as an election, and
 * Shift+`letter` seeks to the previous one. The help dialog calls the event `eventName`.
 */
function findShortcuts(
  letter: string,
  eventKind: Parameters<Player["find"]>[0],
  eventName: string,
): Shortcut[] {
  const low = letter.toLowerCase();
  return [
    playerShortcut(letter, low, `to the next ${eventName}`, (player) => player.find(eventKind, 1)),
    playerShortcut(`Shift ${letter}`, `Shift+${low}`, `to the previous ${eventName}`, (player) =>
      player.find(eventKind, -1),
    ),
  ];
}

/**
 * Formats the pressed keys: "Shift+ArrowRight", "Ctrl+z". Characters such as "?" and "+" never get
 * "Shift+", because that depends on the keyboard layout.
 */
export function keyCombination(event: KeyboardEvent): string {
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
export function handleShortcut(
  event: KeyboardEvent,
  player: Player,
  actions: Omit<ShortcutContext, "player">,
): boolean {
  if (event.defaultPrevented || isHandledByTarget(event.target, event.key)) return false;
  const pressed = keyCombination(event);
  const found = shortcutGroups.flatMap((k) => k.shortcuts).find((k) => k.combinations.includes(pressed));
  found?.run({ player, ...actions });
  return found !== undefined;
}

/**
 * Whether the focused element `target` handles `key` itself. Text fields handle all keys, buttons handle
 * Space, and tab lists handle the arrow keys.
 */
function isHandledByTarget(target: EventTarget | null, key: string): boolean {
  if (!(target instanceof Element)) return false;
  if (target.closest("input:not([type=checkbox]), textarea, select, dialog, [role=menu]")) return true;
  if (key === " ") return target.closest("button, a, summary, input, [role=button]") !== null;
  return key.startsWith("Arrow") && target.closest("[role=tablist], [role=tree]") !== null;
}
