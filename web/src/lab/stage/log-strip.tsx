import type { Entry, Member } from "../../engine/types";
import { memberPosition, px, type Ring, stripOffset } from "../../shared/geometry";
import { termClass } from "../../shared/term";
import { memoized } from "../ui/memoized";

/** The log state of the member whose newest entries are drawn, and the diagram's layout. */
interface LogStripProps extends Pick<Member, "id" | "log" | "commit" | "durable" | "snapshotIndex"> {
  ring: Ring;
}

/** The end of a member's log: a square for each entry, with the hue and number of its term. */
export const LogStrip = memoized(({ ring, ...member }: LogStripProps) => {
  if (ring.stripWidth === 0) return null;
  const digits = String(Math.max(1, ...member.log.map((e) => e.term))).length;
  const width = 10 + 6 * digits;
  const snapshot = member.snapshotIndex > 0 ? 15 + 7 * String(member.snapshotIndex).length : 0;
  const fit = Math.max(1, Math.floor((ring.stripWidth - snapshot) / (width + 2)));
  const entries = member.log.slice(-fit);
  const totalWidth = entries.length * (width + 2) + snapshot;
  const center = memberPosition(ring, member.id);
  const offset = stripOffset(ring, member.id);
  const left = Math.max(2, Math.min(center.x + offset.x - totalWidth / 2, ring.width - totalWidth - 2));
  const y = center.y + offset.y;
  return (
    <g class="log-strip">
      {snapshot > 0 && <Snapshot index={member.snapshotIndex} x={left} y={y} width={snapshot - 3} />}
      {entries.map((entry, i) => (
        // Key by position instead of log index, so that Preact reuses the squares as the log grows.
        <EntrySquare
          key={i}
          entry={entry}
          committed={entry.index <= member.commit}
          durable={entry.index <= member.durable}
          x={left + snapshot + i * (width + 2)}
          y={y}
          width={width}
        />
      ))}
    </g>
  );
});

/** Draws the snapshot that replaces the log up to `index`, as a document icon. */
function Snapshot({ index, x, y, width }: { index: number; x: number; y: number; width: number }) {
  return (
    <g class="snapshot-mark" transform={`translate(${px(x)} ${px(y)})`}>
      <path class="sheet" d={`M0 0H${width - 5}L${width} 5V15H0z`} />
      <text x={px((width - 2) / 2)} y="11.5">
        ≤{index}
      </text>
      <title>{`snapshot: replaces all entries up to index ${index}`}</title>
    </g>
  );
}

/** A log entry, its commit and sync status, and the position of its square in pixels. */
interface EntrySquareProps {
  entry: Entry;
  committed: boolean;
  durable: boolean;
  x: number;
  y: number;
  width: number;
}

/** Draws a log entry as a square with its term: outlined if committed, and underlined if durable. */
function EntrySquare({ entry, committed, durable, x, y, width }: EntrySquareProps) {
  // Absolute coordinates render faster than an SVG transform on each square.
  return (
    <>
      <rect
        class={`entry ${termClass(entry.term)}${committed ? " committed" : ""}`}
        x={px(x)}
        y={px(y)}
        width={width}
        height="15"
        rx="3"
      >
        <title>{`${entry.index}: ${entry.detail}`}</title>
      </rect>
      <text x={px(x + width / 2)} y={px(y + 11.5)}>
        {entry.term}
      </text>
      {durable && <path class="durable" d={`M${px(x + 1)} ${px(y + 17.5)}h${width - 2}`} />}
    </>
  );
}
