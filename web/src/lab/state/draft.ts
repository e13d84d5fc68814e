import { signal } from "@preact/signals";
import type { Problem } from "../../engine/types";

/** Unapplied text in the scenario editor, with its error if applying it failed. */
interface Draft {
  text: string;
  problem: Problem | null;
}

/** The current draft, or null. It survives switching to another tab. */
export const draft = signal<Draft | null>(null);
