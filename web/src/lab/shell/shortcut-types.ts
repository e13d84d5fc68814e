import type { Player } from "../../shared/playback/player";

/** What a shortcut's handler has access to. */
export interface ShortcutContext {
  player: Player;
  help: () => void;
  changeSpeed: (steps: number) => void;
}

/** A keyboard shortcut. The help dialog is generated from the same data. */
export interface Shortcut {
  /** The key's name in the help dialog. A shortcut without one is not listed. */
  label: string;
  /** The key combinations that trigger it, in the format of keyCombination. */
  combinations: readonly string[];
  description: string;
  run: (context: ShortcutContext) => void;
}

/** A section of the help dialog. */
export interface ShortcutGroup {
  title: string;
  shortcuts: readonly Shortcut[];
}
