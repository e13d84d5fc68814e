import type { ComponentChildren } from "preact";
import { commonGlyphs, Glyph, type LegendEntry, otherGlyphs } from "../../shared/glyph";
import { memoized } from "../ui/memoized";
import { MemberShape } from "./member";

/** The legend of the cluster diagram. Unless `all` is set, it lists only the common icons. */
export const Legend = memoized(({ all }: { all: boolean }) => {
  return (
    <ul class={all ? "legend full" : "legend"} aria-label="Legend">
      {commonGlyphs.map((entry) => (
        <GlyphItem key={entry.label} entry={entry} />
      ))}
      <LegendItem label="timeout">
        <circle class="timer-track" r="7" />
        <circle class="timer legend-timer" r="7" stroke-dasharray="28 44" transform="rotate(-90)" />
      </LegendItem>
      {all && (
        <>
          {otherGlyphs.map((entry) => (
            <GlyphItem key={entry.label} entry={entry} />
          ))}
          <LogEntryItems />
          <RoleItems />
        </>
      )}
    </ul>
  );
});

/** The legend item for one kind of message. */
function GlyphItem({ entry: { label, message } }: { entry: LegendEntry }) {
  return (
    <LegendItem label={label}>
      <Glyph message={{ ...message, term: 1 }} />
    </LegendItem>
  );
}

/** One item of the legend: the SVG shapes in `children`, followed by `label`. */
function LegendItem({ label, children }: { label: string; children: ComponentChildren }) {
  return (
    <li>
      <svg width="30" height="24" viewBox="-15 -12 30 24" aria-hidden="true">
        {children}
      </svg>
      {label}
    </li>
  );
}

/** The legend items for uncommitted, committed and durable log entries, and for snapshots. */
function LogEntryItems() {
  return (
    <>
      <LegendItem label="entry, not committed">
        <rect class="entry t1" x="-8" y="-8" width="16" height="15" rx="3" />
      </LegendItem>
      <LegendItem label="committed: on a majority">
        <rect class="entry committed t1" x="-8" y="-8" width="16" height="15" rx="3" />
      </LegendItem>
      <LegendItem label="durable: on disk">
        <rect class="entry t1" x="-8" y="-9" width="16" height="15" rx="3" />
        <path class="durable" d="M-7 9H7" />
      </LegendItem>
      <LegendItem label="snapshot: replaces older entries">
        <path class="sheet" d="M-7-8H4L8-4V8H-7z" />
      </LegendItem>
    </>
  );
}

/** The legend items for the shapes of members: one per Raft role, plus crashed, learner and dead. */
function RoleItems() {
  return (
    <>
      {(["leader", "candidate", "pre-candidate", "follower", "down"] as const).map((role) => (
        <LegendItem key={role} label={role === "down" ? "crashed" : role}>
          <g class={role}>
            <MemberShape member={{ role, kind: "voter" }} radius={9} />
          </g>
        </LegendItem>
      ))}
      <LegendItem label="learner: has no vote">
        <g class="follower">
          <MemberShape member={{ role: "follower", kind: "learner" }} radius={9} />
        </g>
      </LegendItem>
      <LegendItem label="dead: can't start again">
        <g class="down">
          <MemberShape member={{ role: "down", kind: "voter", fatalError: "for good" }} radius={9} />
        </g>
      </LegendItem>
    </>
  );
}
