import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { useFrameSelector } from "../ui/frame-hooks";

/**
 * The current caption of the scenario, or the name of the last mark. If a scenario has marks, the
 * space is always reserved, so that the stage does not move when one appears.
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
