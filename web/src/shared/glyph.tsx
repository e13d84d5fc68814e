import type { JSX } from "preact";
import type { MessageKind } from "../engine/types";
import { px } from "./geometry";
import { termClass } from "./term";

/** The properties of a message that its glyph shows. */
export interface Drawn {
  kind: MessageKind;
  term: number;
  count: number;
  positive: boolean;
  /** The consistency of a client's read, "linearizable" or "serializable"; "" for a write. */
  read?: string;
}

interface GlyphProps {
  message: Drawn;
  heading?: number;
}

/** A path of a glyph: its CSS class, and its relative path data, starting at the center. */
type Stroke = [kind: string, way: string];

function round(radius: number): string {
  return `m${-radius} 0a${radius} ${radius} 0 1 0 ${2 * radius} 0a${radius} ${radius} 0 1 0 ${-2 * radius} 0z`;
}

function diamond(half: number): string {
  return `m${-half} 0l${half}-${half} ${half} ${half}-${half} ${half}z`;
}

/** Path data for straight lines, rotated by a number of degrees. The first step starts at the center. */
function steps(heading: number, ...by: [x: number, y: number][]): string {
  const angle = (heading * Math.PI) / 180;
  const [sin, cos] = [Math.sin(angle), Math.cos(angle)];
  const turned = by.map(([x, y]) => `${px(x * cos - y * sin)} ${px(x * sin + y * cos)}`);
  return `m${turned[0]}l${turned.slice(1).join(" ")}`;
}

function yesNo(positive: boolean, size = 1): Stroke {
  const way = positive ? "m-4 .5l3 3 5.5-7" : "m-3.2-3.2l6.4 6.4m0-6.4l-6.4 6.4";
  return [positive ? "g-yes" : "g-no", way.replace(/-?[\d.]+/g, (n) => px(Number(n) * size))];
}

/** A triangle with a check mark or a cross inside. */
function vote(kind: string, positive: boolean): Stroke[] {
  const [mark, way] = yesNo(positive, 0.8);
  return [
    [kind, "m0-10l10 17h-20z"],
    [mark, `m0 1.5${way}`],
  ];
}

const eye = "m-11 0c5-8.5 17-8.5 22 0c-5 8.5-17 8.5-22 0z";

/**
 * Returns the paths of a message's glyph. Each kind has its own shape. Replies are hollow and contain a
 * check mark or a cross. Some glyphs point in the direction of travel.
 */
export function strokes(m: Drawn, heading = 0): Stroke[] {
  switch (m.kind) {
    case "heartbeat":
      return [["g-heartbeat", round(5)]];
    case "entries":
      return [
        [
          `g-entries ${termClass(m.term)}`,
          "m-9-9h18a4 4 0 0 1 4 4v10a4 4 0 0 1-4 4h-18a4 4 0 0 1-4-4v-10a4 4 0 0 1 4-4z",
        ],
      ];
    case "append-reply":
      return [[m.positive ? "g-reply yes" : "g-reply no", round(8)], yesNo(m.positive)];
    case "vote-request":
      return [["g-vote", `${steps(heading, [9, 0], [-15, -7.5], [0, 15])}z`]];
    case "vote-reply":
      return vote("g-vote hollow", m.positive);
    case "pre-vote-request":
      return [["g-vote hollow dashed", `${steps(heading, [10, 0], [-17, -8.5], [0, 17])}z`]];
    case "pre-vote-reply":
      return vote("g-vote hollow dashed", m.positive);
    case "timeout-now":
      return [["g-vote", "m-7-9h14l-5.5 9 5.5 9h-14l5.5-9z"]];
    case "forward":
      return [
        ["g-forward", steps(heading, [-8, -6], [6, 6], [-6, 6]) + steps(heading, [8, -12], [6, 6], [-6, 6])],
      ];
    case "read-index":
      return [["g-read", "m-8 0l4-7h8l4 7-4 7h-8z"]];
    case "read-index-reply":
      return [["g-read hollow", "m-10 0l5-8.5h10l5 8.5-5 8.5h-10z"], yesNo(m.positive, 0.9)];
    case "snapshot":
      return [
        ["g-sheets", "m-7-10h18v16"],
        [`g-entries ${termClass(m.term)}`, "m-11-7h18v15h-18z"],
        ["g-lines", "m-7-2.5h10m-10 3h10m-10 3h7"],
      ];
    case "snapshot-reply":
      return [[m.positive ? "g-reply yes" : "g-reply no", "m-8-8h16v16h-16z"], yesNo(m.positive)];
    case "client-request":
      // A write is solid, a linearizable read has a ring around its core, and a serializable read is dashed and empty.
      if (!m.read) return [["g-client", diamond(8)]];
      if (m.read === "serializable") return [["g-client hollow dashed", diamond(9.5)]];
      return [
        ["g-client hollow", diamond(9.5)],
        ["g-client", diamond(4.5)],
      ];
    case "client-reply":
      return [
        [`g-client hollow${m.read === "serializable" ? " dashed" : ""}`, diamond(11)],
        yesNo(m.positive, 0.9),
      ];
    case "watch-request":
      return [
        ["g-client hollow", eye],
        ["g-client hollow", round(2.5)],
      ];
    case "watch-response":
      return [
        ["g-client", eye],
        ["g-pupil", round(3)],
      ];
  }
}

/** The glyph of a message, around the origin. */
export function Glyph({ message, heading = 0 }: GlyphProps): JSX.Element {
  return (
    <>
      {strokes(message, heading).map(([kind, way], i) => (
        <path key={`${i} ${kind}`} class={kind} d={`M0 0${way}`} />
      ))}
      {message.kind === "entries" && (
        <text class="g-count" y="4">
          +{message.count}
        </text>
      )}
    </>
  );
}

/** A glyph of the legend with its meaning. */
export interface Sign {
  word: string;
  drawn: Omit<Drawn, "term">;
}

function sign(word: string, kind: MessageKind, rest: Partial<Drawn> = {}): Sign {
  return { word, drawn: { kind, count: 1, positive: true, ...rest } };
}

/** The glyphs of common messages. */
export const usualSigns: readonly Sign[] = [
  sign("heartbeat", "heartbeat"),
  sign("entries", "entries"),
  sign("accepted", "append-reply"),
  sign("asks for vote", "vote-request"),
  sign("vote", "vote-reply"),
  sign("write", "client-request"),
  sign("answer", "client-reply"),
];

/** The glyphs of all other messages. */
export const rareSigns: readonly Sign[] = [
  sign("refused", "append-reply", { positive: false }),
  sign("read", "client-request", { read: "linearizable" }),
  sign("asks for a pre-vote", "pre-vote-request"),
  sign("pre-vote", "pre-vote-reply"),
  sign("serializable read: may be old", "client-request", { read: "serializable" }),
  sign("forwarded to the leader", "forward"),
  sign("asks how new a read must be", "read-index"),
  sign("tells how new a read must be", "read-index-reply"),
  sign("part of a snapshot", "snapshot"),
  sign("snapshot received", "snapshot-reply"),
  sign("start an election now", "timeout-now"),
  sign("starts a watch", "watch-request"),
  sign("changes for a watch", "watch-response"),
];

/** The name of each kind of message. */
export const kindWord: Record<MessageKind, string> = {
  heartbeat: "heartbeat",
  entries: "entries",
  "append-reply": "reply to entries",
  "vote-request": "asks for a vote",
  "vote-reply": "vote",
  "pre-vote-request": "asks for a pre-vote",
  "pre-vote-reply": "pre-vote",
  "timeout-now": "start an election now",
  forward: "forwarded request",
  "read-index": "asks how new a read must be",
  "read-index-reply": "tells how new a read must be",
  snapshot: "part of a snapshot",
  "snapshot-reply": "snapshot received",
  "client-request": "request",
  "client-reply": "answer",
  "watch-request": "starts a watch",
  "watch-response": "changes for a watch",
};
