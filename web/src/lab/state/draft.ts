import { signal } from "@preact/signals";
import type { Problem } from "../../engine/types";

/** Unapplied text in the scenario editor, with its error if applying it failed. */
interface Draft {
  text: string;
  problem: Problem | null;
}

/** The scenario editor's unapplied text, or null. It is global so that it survives switching tabs. */
export const draft = signal<Draft | null>(null);
