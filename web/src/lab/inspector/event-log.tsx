import { useState } from "preact/hooks";
import type { TraceLine } from "../../engine/types";
import { visibleLines } from "../../shared/event-log";
import type { Player } from "../../shared/playback/player";
import { formatTime } from "../../shared/time";
import { useTextFrame } from "../ui/frame-hooks";

/** Recent notable events, newest first. Clicking an event's timestamp seeks to it. */
export function EventLog({ player }: { player: Player }) {
  const { trace } = useTextFrame(player, "trace");
  const [all, setAll] = useState(false);
  const lines = visibleLines(trace, all);
  // Numbers the lines that share a timestamp, to give each a stable Preact key.
  const nth = (time: number, i: number) => lines.findLastIndex((l) => l.line.time === time) - i;
  return (
    <div class="event-log">
      <button
        type="button"
        title="Show every request, not only the newest ones"
        aria-pressed={all}
        onClick={() => setAll(!all)}
      >
        every request
      </button>
      <div class="event-log-list">
        <ol aria-label="Newest events first">
          {lines.map(({ line, hiddenBefore }, i) => (
            <li key={`${line.time} ${nth(line.time, i)}`} class={line.kind}>
              <button type="button" title="Go to this moment" onClick={() => void player.seek(line.time)}>
                {formatTime(line.time)}
              </button>{" "}
              {line.text}
              {hiddenBefore > 0 && <p class="hidden-count">{describeHidden(line, hiddenBefore)}</p>}
            </li>
          ))}
          {trace.length === 0 && <li>Nothing has happened yet.</li>}
        </ol>
      </div>
    </div>
  );
}

/** Returns the note for `count` collapsed lines of the event log: "and 3 earlier responses". */
function describeHidden({ kind }: TraceLine, count: number): string {
  const word = kind === "refused" ? "refusal" : "response";
  return `and ${count} earlier ${word}${count === 1 ? "" : "s"}`;
}
