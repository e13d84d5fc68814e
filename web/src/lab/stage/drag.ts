import type { RefObject } from "preact";
import { useState } from "preact/hooks";
import type { Point } from "../../shared/geometry";
import { memberAt, type Ring } from "./ring-layout";

/** A drag gesture in progress, from the member with ID `from` to the pointer position `to`. */
export interface Drag {
  from: number;
  to: Point;
  /** The ID of the member under the pointer, or 0 if there is none. */
  hovered: number;
}

/** How many pixels the pointer must move for a press to count as a drag instead of a click. */
const dragThreshold = 8;

/**
 * Lets the user select a network link by dragging from one member to another in the cluster diagram.
 * `onLink` receives the two member IDs and the event that ended the drag.
 */
export function useDrag(
  stage: RefObject<HTMLElement | null>,
  ring: Ring,
  onLink: (between: [number, number], at: PointerEvent) => void,
) {
  const [drag, setDrag] = useState<Drag | null>(null);
  const start = (event: PointerEvent) => {
    const member = (event.target as Element).closest(".member")?.id.replace("member-", "");
    const box = stage.current?.getBoundingClientRect();
    if (!member || !box || event.button !== 0) return;
    const from = Number(member);
    const begin = { x: event.clientX, y: event.clientY };
    const scale = box.width / ring.width;
    const at = (e: PointerEvent): Point => ({
      x: (e.clientX - box.x) / scale,
      y: (e.clientY - box.y) / scale,
    });
    const exceedsThreshold = (e: PointerEvent) =>
      Math.hypot(e.clientX - begin.x, e.clientY - begin.y) > dragThreshold;
    let moved = false;
    const move = (e: PointerEvent) => {
      moved ||= exceedsThreshold(e);
      if (!moved) return;
      const hovered = memberAt(ring, at(e));
      setDrag({ from, to: at(e), hovered: hovered === from ? 0 : hovered });
    };
    const end = (e: PointerEvent) => {
      document.removeEventListener("pointermove", move);
      document.removeEventListener("pointerup", end);
      document.removeEventListener("pointercancel", end);
      setDrag(null);
      const hovered = memberAt(ring, at(e));
      if (e.type === "pointerup" && moved && hovered !== 0 && hovered !== from) onLink([from, hovered], e);
    };
    document.addEventListener("pointermove", move);
    document.addEventListener("pointerup", end);
    document.addEventListener("pointercancel", end);
  };
  return { drag, start };
}
