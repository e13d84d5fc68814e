import { signal } from "@preact/signals";
import type { Frame } from "../../engine/types";
import { follow, type Part, zoom } from "./zoom";

/** The time range that the timeline shows, null for the whole run. It always includes the playhead. */
export const part = signal<Part | null>(null);

type Moment = Pick<Frame, "time" | "head">;

export function zoomIn({ time, head }: Moment): void {
  part.value = zoom(part.peek(), true, time, head);
}

export function zoomOut({ time, head }: Moment): void {
  part.value = zoom(part.peek(), false, time, head);
}

/** Scrolls the viewport so that it includes the playhead. */
export function followPlayhead(time: number): void {
  const shown = part.peek();
  if (shown) part.value = follow(shown, time);
}
