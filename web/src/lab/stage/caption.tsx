import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { useFrameSelector } from "../ui/frame-hooks";

/**
 * Shows the scenario's current caption, or its latest named moment. If the scenario has any, the space stays
 * reserved, so that the diagram does not shift when text appears.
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

/** Returns the current caption, or null if the scenario has none at all. */
function captionText(frame: Frame): string | null {
  const marks = frame.tracks?.marks ?? [];
  const last = marks.findLast((m) => m.time <= frame.time)?.text;
  return frame.caption || (last ?? (marks.length > 0 ? "" : null));
}
