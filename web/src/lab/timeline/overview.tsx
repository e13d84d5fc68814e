import type { OpOutcome } from "../../engine/display";
import type { Tracks } from "../../engine/types";
import { textWidth } from "../../shared/figure/svg-signs";
import { px } from "../../shared/geometry";
import { formatTick } from "../../shared/time";
import { overviewRows } from "./rows";
import { type Scale, toPixel } from "./scale";
import { spanEnd } from "./tracks";

/** A label whose left edge is at `x`. */
interface Label {
  x: number;
  text: string;
  kind: string;
}

const fontSize = 13;

/** The outcomes that get a dot on the track, most important first, and their labels. */
const markedOutcomes: [OpOutcome, string][] = [
  ["stale", "stale read"],
  ["unknown", "outcome unknown"],
  ["failed", "compare failed"],
];

/** The least distance between two dots of one kind, in pixels. */
const dotPitch = 12;

/** The whole run as one track: who leads, the faults below, and a dot for each surprising outcome. */
export function OverviewTrack({ tracks, scale, openEnd }: { tracks: Tracks; scale: Scale; openEnd: number }) {
  const y = overviewRows.axis;
  const isShown = (from: number, until = from) => from <= scale.until && until >= scale.from;
  const xOf = (time: number) => toPixel(scale, Math.min(scale.until, Math.max(scale.from, time)));
  const spansOf = <T extends { from: number; until: number }>(all: T[]) =>
    all
      .filter((span) => isShown(span.from, spanEnd(span.until, openEnd)))
      .map((span) => ({ span, x: xOf(span.from), end: xOf(spanEnd(span.until, openEnd)) }));
  const centered = (x: number, text: string, kind: string) => ({
    x: x - textWidth(text, fontSize) / 2,
    text,
    kind,
  });

  const leaders = spansOf(tracks.roles.filter((span) => span.role === "leader"));
  const faults = spansOf(tracks.faults);
  const violations = tracks.violation >= 0 && isShown(tracks.violation) ? [xOf(tracks.violation)] : [];
  const dots = markedOutcomes.map(([outcome, text]) => {
    const xs = tracks.ops
      .filter((op) => op.outcome === outcome && isShown(op.return))
      .map((op) => xOf(op.return));
    const bySlot = new Map(xs.map((x) => [Math.floor(x / dotPitch), x]));
    return { outcome, text, xs: [...bySlot.values()] };
  });

  const above = [
    ...violations.map((x) => centered(x, "violation", "bad")),
    ...dots.flatMap(({ outcome, text, xs }) => xs.slice(-1).map((x) => centered(x, text, outcome))),
    ...leaders.map(({ span, x }) => ({ x, text: `S${span.member} leads`, kind: "leader" })),
  ];
  const below = [
    { x: 0, text: formatTick(scale.from), kind: "tick" },
    { x: scale.right, text: formatTick(scale.until), kind: "tick" },
    ...faults.map(({ span, x }) => ({ x, text: span.label.replace(/ \| .*/, ""), kind: "bad" })),
  ];
  return (
    <g font-size={fontSize}>
      <path class="rail" d={`M${scale.left} ${y}H${scale.right}`} />
      {leaders.map(({ x, end }, i) => (
        <path key={i} class="track leader" d={`M${px(x + 2)} ${y}H${px(Math.max(x + 3, end))}`} />
      ))}
      <path
        class="fault-line"
        d={faults.map(({ x, end }) => `M${px(x)} ${y + 10}H${px(Math.max(x + 3, end))}`).join("")}
      />
      {tracks.marks
        .filter((m) => isShown(m.time))
        .map((m, i) => (
          <path key={i} class="mark-flag" d={`M${px(xOf(m.time))} ${y - 5}l-4-7h8z`} />
        ))}
      {dots
        .toReversed()
        .map(({ outcome, xs }) =>
          xs.map((x, i) => <circle key={`${outcome} ${i}`} class={outcome} cx={px(x)} cy={y} r="5.5" />),
        )}
      {violations.map((x) => (
        <circle key="violation" class="bad" cx={px(x)} cy={y} r="7.5" />
      ))}
      <Labels labels={above} y={y - 16} scale={scale} />
      <Labels labels={below} y={y + 27} scale={scale} />
    </g>
  );
}

/** Draws `labels` in one line. A label that would overlap an earlier one is skipped. */
function Labels({ labels, y, scale }: { labels: Label[]; y: number; scale: Scale }) {
  const placed: (Label & { end: number })[] = [];
  for (const label of labels) {
    const width = textWidth(label.text, fontSize);
    const x = Math.max(scale.left, Math.min(label.x, scale.right - width));
    if (placed.every((other) => x > other.end + 6 || x + width + 6 < other.x))
      placed.push({ ...label, x, end: x + width });
  }
  return placed.map(({ x, text, kind }, i) => (
    <text key={i} class={kind} x={px(x)} y={y}>
      {text}
    </text>
  ));
}
