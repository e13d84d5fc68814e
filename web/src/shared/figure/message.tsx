import type { Message } from "../../engine/types";
import { type Point, px } from "../geometry";
import { termClass } from "../term";
import { formatCommand } from "./logs-layout";
import { textWidth } from "./svg-signs";

/** The fields of a message that its card shows. */
export type CardMessage = Pick<
  Message,
  "kind" | "term" | "count" | "positive" | "read" | "entry" | "significant"
>;

/** A card's CSS class, its text, and an optional second line. */
type Card = [kind: string, text: string, detail?: string];

/** Whether `m` only keeps a connection alive. Such messages are frequent, so they are drawn as dots. */
export function isRoutine(m: CardMessage): boolean {
  const isPlainSuccess = m.kind === "append-reply" && m.positive && !m.significant;
  return isPlainSuccess || m.kind === "heartbeat";
}

function cardOf({ kind, term, count, positive, read, entry }: CardMessage): Card {
  const reply = (yes: string, no: string): Card => (positive ? ["yes", yes] : ["no", no]);
  const last = entry?.index ? `last entry ${entry.index}, term ${entry.term}` : "";

  switch (kind) {
    case "heartbeat":
      return ["", "heartbeat"];
    case "entries": {
      const first = formatCommand(entry?.label ?? "");
      const text = first
        ? `${first}${count > 1 ? ` +${count - 1}` : ""}`
        : count > 1
          ? `${count} entries`
          : "entry";
      return [`entries ${termClass(entry?.term ?? term)}`, text];
    }
    case "append-reply":
      return reply("success", "rejected");
    case "vote-request":
      return last ? ["", "vote request", last] : ["", "vote request"];
    case "pre-vote-request":
      return last ? ["", "pre-vote request", last] : ["", "pre-vote request"];
    case "vote-reply":
      return reply("vote", "no vote");
    case "pre-vote-reply":
      return reply("pre-vote", "no pre-vote");
    case "timeout-now":
      return ["", "time out now"];
    case "forward":
      return ["", "forward"];
    case "read-index":
      return ["", "read index?"];
    case "read-index-reply":
      return ["", "read index"];
    case "snapshot":
      return ["", "snapshot"];
    case "snapshot-reply":
      return ["yes", "received"];
    case "client-request":
      return ["request", read ? "read" : "write"];
    case "client-reply":
      return positive ? ["request", "response"] : ["no", "error"];
    case "watch-request":
      return ["request", "watch"];
    case "watch-response":
      return ["request", "events"];
  }
}

/** Returns what a message's card says, such as "vote request". */
export const messageName = (m: CardMessage) => cardOf(m)[1];

/** The font size of a card's second line, in pixels. */
const detailSize = 11.5;

interface MessageCardProps {
  message: CardMessage;
  /** The font size in pixels. */
  size?: number;
  /** The direction of travel, as a vector of length 1. With it, the card gets an arrowhead. */
  direction?: Point;
  /** Whether the card is one of many, and has room for only one word. */
  brief?: boolean;
}

/** A message, centered on the origin: a labelled card, or a dot if it is routine. */
export function MessageCard({ message, size = 13, direction, brief }: MessageCardProps) {
  if (isRoutine(message)) return <circle class={message.positive ? "f-dot reply" : "f-dot"} r="4.5" />;

  const [kind, name, more] = cardOf(message);
  const [text, detail] = brief ? [name.replace(" request", "?")] : [name, more];
  const width = Math.max(textWidth(text, size), textWidth(detail ?? "", detailSize)) + 14;
  const height = size + (detail ? 24 : 11);
  return (
    <g class={`f-card ${kind}`}>
      {direction && <path d={arrowhead(direction, width, height)} />}
      <rect x={px(-width / 2)} y={-height / 2} width={px(width)} height={height} rx="5" />
      <text y={px(size * 0.36 - (detail ? 7 : 0))} font-size={size} font-weight="600">
        {text}
      </text>
      {detail && (
        <text y="12" font-size={detailSize}>
          {detail}
        </text>
      )}
    </g>
  );
}

/** Returns the SVG path of a triangle that sticks out of a card in the direction (x, y). */
function arrowhead({ x, y }: Point, width: number, height: number): string {
  const edge = Math.min(width / 2 / Math.abs(x), height / 2 / Math.abs(y));
  const at = (along: number, aside: number) => `${px(x * along - y * aside)} ${px(y * along + x * aside)}`;
  return `M${at(edge + 10, 0)}L${at(edge - 4, 7)} ${at(edge - 4, -7)}z`;
}
