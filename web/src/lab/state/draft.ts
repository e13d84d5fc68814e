import { signal } from "@preact/signals";
import type { Problem } from "../../engine/types";

/** A changed text in the scenario editor that is not applied yet, and its error, if it has been found. */
export interface Unopened {
  text: string;
  problem: Problem | null;
}

/** The text that is not applied yet; null if there is none. It stays when the editor's tab is closed. */
export const unopened = signal<Unopened | null>(null);
