import type { JSX } from "preact";
import type { MessageKind } from "../engine/types";
import { px } from "./geometry";
import { termClass } from "./term";

/** The fields of a message that determine its icon (glyph). */
interface GlyphMessage {
  kind: MessageKind;
  term: number;
  count: number;
  positive: boolean;
  /** The consistency of a client's read, "linearizable" or "serializable"; "" for a write. */
  read?: string;
}

/** The message to draw an icon for, and its direction of travel in degrees. */
interface GlyphProps {
  message: GlyphMessage;
  heading?: number;
}

/** One SVG path of a message's icon. pathData is relative to the icon's center. */
type Stroke = [className: string, pathData: string];

/** Returns relative SVG path data for a circle around the current point. */
function circle(radius: number): string {
  return `m${-radius} 0a${radius} ${radius} 0 1 0 ${2 * radius} 0a${radius} ${radius} 0 1 0 ${-2 * radius} 0z`;
}

/** Returns relative SVG path data for a diamond whose corners are `radius` pixels from the current point. */
function diamond(radius: number): string {
  return `m${-radius} 0l${radius}-${radius} ${radius} ${radius}-${radius} ${radius}z`;
}

/**
 * Returns relative SVG path data for a polyline rotated by `heading` degrees. The path moves by offsets[0],
 * and then draws a line for each remaining offset.
 */
function rotatedPolyline(heading: number, ...offsets: [x: number, y: number][]): string {
  const angle = (heading * Math.PI) / 180;
  const [sin, cos] = [Math.sin(angle), Math.cos(angle)];
  const rotated = offsets.map(([x, y]) => `${px(x * cos - y * sin)} ${px(x * sin + y * cos)}`);
  return `m${rotated[0]}l${rotated.slice(1).join(" ")}`;
}

/** Returns a check mark if `positive` is set, or else a cross, scaled by the factor `size`. */
function checkOrCross(positive: boolean, size = 1): Stroke {
  const pathData = positive ? "m-4 .5l3 3 5.5-7" : "m-3.2-3.2l6.4 6.4m0-6.4l-6.4 6.4";
  return [positive ? "g-yes" : "g-no", pathData.replace(/-?[\d.]+/g, (n) => px(Number(n) * size))];
}

/**
 * Returns the icon of a vote reply: a triangle of CSS class `kind`, with a check mark if the vote was
 * granted (`positive`), or else a cross.
 */
function voteReplyStrokes(kind: string, positive: boolean): Stroke[] {
  const [mark, pathData] = checkOrCross(positive, 0.8);
  return [
    [kind, "m0-10l10 17h-20z"],
    [mark, `m0 1.5${pathData}`],
  ];
}

/** Relative SVG path data for the eye that represents watch messages. */
const eyePath = "m-11 0c5-8.5 17-8.5 22 0c-5 8.5-17 8.5-22 0z";

/**
 * Returns the SVG paths of the icon for message `m`. Each message type has its own shape; replies are hollow
 * and contain a check mark or a cross. Directional icons are rotated by `heading` degrees.
 */
export function glyphStrokes(m: GlyphMessage, heading = 0): Stroke[] {
  switch (m.kind) {
    case "heartbeat":
      return [["g-heartbeat", circle(5)]];
    case "entries":
      return [
        [
          `g-entries ${termClass(m.term)}`,
          "m-9-9h18a4 4 0 0 1 4 4v10a4 4 0 0 1-4 4h-18a4 4 0 0 1-4-4v-10a4 4 0 0 1 4-4z",
        ],
      ];
    case "append-reply":
      return [[m.positive ? "g-reply yes" : "g-reply no", circle(8)], checkOrCross(m.positive)];
    case "vote-request":
      return [["g-vote", `${rotatedPolyline(heading, [9, 0], [-15, -7.5], [0, 15])}z`]];
    case "vote-reply":
      return voteReplyStrokes("g-vote hollow", m.positive);
    case "pre-vote-request":
      return [["g-vote hollow dashed", `${rotatedPolyline(heading, [10, 0], [-17, -8.5], [0, 17])}z`]];
    case "pre-vote-reply":
      return voteReplyStrokes("g-vote hollow dashed", m.positive);
    case "timeout-now":
      return [["g-vote", "m-7-9h14l-5.5 9 5.5 9h-14l5.5-9z"]];
    case "forward":
      return [
        [
          "g-forward",
          rotatedPolyline(heading, [-8, -6], [6, 6], [-6, 6]) +
            rotatedPolyline(heading, [8, -12], [6, 6], [-6, 6]),
        ],
      ];
    case "read-index":
      return [["g-read", "m-8 0l4-7h8l4 7-4 7h-8z"]];
    case "read-index-reply":
      return [["g-read hollow", "m-10 0l5-8.5h10l5 8.5-5 8.5h-10z"], checkOrCross(m.positive, 0.9)];
    case "snapshot":
      return [
        ["g-sheets", "m-7-10h18v16"],
        [`g-entries ${termClass(m.term)}`, "m-11-7h18v15h-18z"],
        ["g-lines", "m-7-2.5h10m-10 3h10m-10 3h7"],
      ];
    case "snapshot-reply":
      return [[m.positive ? "g-reply yes" : "g-reply no", "m-8-8h16v16h-16z"], checkOrCross(m.positive)];
    case "client-request":
      // Writes are solid diamonds, linearizable reads two nested diamonds, and serializable reads dashed.
      if (!m.read) return [["g-client", diamond(8)]];
      if (m.read === "serializable") return [["g-client hollow dashed", diamond(9.5)]];
      return [
        ["g-client hollow", diamond(9.5)],
        ["g-client", diamond(4.5)],
      ];
    case "client-reply":
      return [
        [`g-client hollow${m.read === "serializable" ? " dashed" : ""}`, diamond(11)],
        checkOrCross(m.positive, 0.9),
      ];
    case "watch-request":
      return [
        ["g-client hollow", eyePath],
        ["g-client hollow", circle(2.5)],
      ];
    case "watch-response":
      return [
        ["g-client", eyePath],
        ["g-pupil", circle(3)],
      ];
  }
}

/** The icon of a message, centered on the origin. `heading` is the direction of travel in degrees. */
export function Glyph({ message, heading = 0 }: GlyphProps): JSX.Element {
  return (
    <>
      {glyphStrokes(message, heading).map(([kind, pathData], i) => (
        <path key={`${i} ${kind}`} class={kind} d={`M0 0${pathData}`} />
      ))}
      {message.kind === "entries" && (
        <text class="g-count" y="4">
          +{message.count}
        </text>
      )}
    </>
  );
}

/** An item of the legend: a sample message whose icon is drawn, and the label next to it. */
export interface LegendEntry {
  label: string;
  message: Omit<GlyphMessage, "term">;
}

/** Returns the legend item for messages of `kind`. `rest` overrides fields of the sample message. */
function legendEntry(label: string, kind: MessageKind, rest: Partial<GlyphMessage> = {}): LegendEntry {
  return { label, message: { kind, count: 1, positive: true, ...rest } };
}

/** The message icons that the short legend lists. */
export const commonGlyphs: readonly LegendEntry[] = [
  legendEntry("heartbeat", "heartbeat"),
  legendEntry("entries", "entries"),
  legendEntry("accepted", "append-reply"),
  legendEntry("vote request", "vote-request"),
  legendEntry("vote", "vote-reply"),
  legendEntry("write", "client-request"),
  legendEntry("response", "client-reply"),
];

/** The message icons that only the full legend lists. */
export const otherGlyphs: readonly LegendEntry[] = [
  legendEntry("refused", "append-reply", { positive: false }),
  legendEntry("read", "client-request", { read: "linearizable" }),
  legendEntry("pre-vote request", "pre-vote-request"),
  legendEntry("pre-vote", "pre-vote-reply"),
  legendEntry("serializable read: may be stale", "client-request", { read: "serializable" }),
  legendEntry("forwarded to the leader", "forward"),
  legendEntry("read index request", "read-index"),
  legendEntry("read index response", "read-index-reply"),
  legendEntry("snapshot chunk", "snapshot"),
  legendEntry("snapshot received", "snapshot-reply"),
  legendEntry("start an election now", "timeout-now"),
  legendEntry("watch request", "watch-request"),
  legendEntry("watch events", "watch-response"),
];

/** The name of each kind of message. */
export const messageKindLabels: Record<MessageKind, string> = {
  heartbeat: "heartbeat",
  entries: "entries",
  "append-reply": "reply to entries",
  "vote-request": "vote request",
  "vote-reply": "vote",
  "pre-vote-request": "pre-vote request",
  "pre-vote-reply": "pre-vote",
  "timeout-now": "start an election now",
  forward: "forwarded request",
  "read-index": "read index request",
  "read-index-reply": "read index response",
  snapshot: "snapshot chunk",
  "snapshot-reply": "snapshot received",
  "client-request": "request",
  "client-reply": "response",
  "watch-request": "watch request",
  "watch-response": "watch events",
};
