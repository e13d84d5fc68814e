import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { useFrameSelector, useTextFrame } from "../ui/frame-hooks";

/** What matters now, in one sentence, and the scenario's caption for this moment. */
export function Headline({ player }: { player: Player }) {
  const frame = useTextFrame(player, "summary", "problem", "clients", "verdict");
  const caption = useFrameSelector(player, captionText);
  const text = frame.problem?.text ?? describeSurprise(frame) ?? frame.summary;
  return (
    <div class="headline">
      <h1
        class={`status-line${frame.problem ? " problem" : ""}${text.length > 40 ? " long" : ""}`}
        title={text}
      >
        {text}
      </h1>
      {caption !== null && (
        <p class="caption" role="status">
          {caption}
        </p>
      )}
    </div>
  );
}

/** Returns a sentence about a violation, or else about a client whose last response was stale. */
function describeSurprise({ clients, verdict }: Frame): string | undefined {
  if (verdict.cause) return `This run violates ${verdict.cause.property}`;
  const client = clients.find((c) => c.outcome === "stale" && c.request === "");
  return client && `S${client.member} gave ${client.name} a stale response`;
}

/** Returns the caption at the time of `frame`: "" if none applies yet, and null if the scenario has none. */
function captionText(frame: Frame): string | null {
  const marks = frame.tracks?.marks ?? [];
  const last = marks.findLast((m) => m.time <= frame.time)?.text;
  return frame.caption || (last ?? (marks.length > 0 ? "" : null));
}
