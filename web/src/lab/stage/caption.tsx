import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { useFrameSelector } from "../ui/frame-hooks";

/**
 * Shows the caption or bookmark text that the scenario defines for the current time. Between captions its
 * space stays reserved, so that the diagram does not shift.
 */
export function Caption({ player }: { player: Player }) {
  const text = useFrameSelector(player, captionText);
  if (text === null) return null;
  return (
    <p class="caption" role="status">
      {text}
    </p>
  );
}

/**
 * Returns the caption that the scenario defines for the time of `frame`. Returns "" if no caption applies
 * yet, and null if the scenario has no captions.
 */
function captionText(frame: Frame): string | null {
  const marks = frame.tracks?.marks ?? [];
  const last = marks.findLast((m) => m.time <= frame.time)?.text;
  return frame.caption || (last ?? (marks.length > 0 ? "" : null));
}
