import { signal } from "@preact/signals";
import type { Frame } from "../../engine/types";
import { scrollToInclude, type TimeRange, zoomRange } from "./zoom";

/** The time range that the timeline shows, null for the whole run. It always includes the playhead. */
export const viewport = signal<TimeRange | null>(null);

type PlayheadPosition = Pick<Frame, "time" | "head">;

export function zoomIn({ time, head }: PlayheadPosition): void {
  viewport.value = zoomRange(viewport.peek(), true, time, head);
}

export function zoomOut({ time, head }: PlayheadPosition): void {
  viewport.value = zoomRange(viewport.peek(), false, time, head);
}

/** Scrolls the viewport so that it includes the playhead. */
export function followPlayhead(time: number): void {
  const shown = viewport.peek();
  if (shown) viewport.value = scrollToInclude(shown, time);
}
