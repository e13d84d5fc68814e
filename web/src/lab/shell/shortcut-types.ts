import type { Player } from "../../shared/playback/player";

/** The player and the UI callbacks that a keyboard shortcut's handler can use. */
export interface ShortcutContext {
  player: Player;
  help: () => void;
  changeSpeed: (steps: number) => void;
}

/** A keyboard shortcut. The help dialog is generated from the same data. */
export interface Shortcut {
  /** The key's name in the help dialog. If it is "", the dialog omits the shortcut. */
  label: string;
  /** The key combinations that trigger the shortcut, such as "Ctrl+Shift+z". */
  combinations: readonly string[];
  description: string;
  run: (context: ShortcutContext) => void;
}

/** Related keyboard shortcuts, listed under one heading in the help dialog. */
export interface ShortcutGroup {
  title: string;
  shortcuts: readonly Shortcut[];
}
