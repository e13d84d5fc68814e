import { signal } from "@preact/signals";

/** The panels that can open over the page, one at a time. */
type Overlay = "none" | "verdict" | "bugs";

/** The popup that is currently open over the lab. */
export const overlay = signal<Overlay>("none");

export function closeOverlay(): void {
  overlay.value = "none";
}
