import { signal } from "@preact/signals";
import type { Frame } from "../../engine/types";
import { scrollToInclude, type TimeRange, zoomRange } from "./zoom";

/** The time range that the timeline shows, null for the whole run. It always includes the playhead. */
export const viewport = signal<TimeRange | null>(null);

/** The playback position (`time`) and the latest time simulated so far (`head`), in nanoseconds. */
type PlayheadPosition = Pick<Frame, "time" | "head">;

/** Zooms the timeline in by one step around the playhead. */
export function zoomIn({ time, head }: PlayheadPosition): void {
  viewport.value = zoomRange(viewport.peek(), true, time, head);
}

/** Zooms the timeline out by one step around the playhead. */
export function zoomOut({ time, head }: PlayheadPosition): void {
  viewport.value = zoomRange(viewport.peek(), false, time, head);
}

/** Scrolls the timeline, if it is zoomed in, so that the playback position `time` stays visible. */
export function followPlayhead(time: number): void {
  const shown = viewport.peek();
  if (shown) viewport.value = scrollToInclude(shown, time);
}
