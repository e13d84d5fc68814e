import { signal } from "@preact/signals";

/** Identifies the open popup: the checkers' results ("verdict"), the list of known bugs, or none. */
type Overlay = "none" | "verdict" | "bugs";

/** The popup that is currently open over the lab. */
export const overlay = signal<Overlay>("none");

/** Closes the popup with the checkers' results or the list of known bugs, whichever is open. */
export function closeOverlay(): void {
  overlay.value = "none";
}
