import type { Message } from "../../engine/types";
import { termClass } from "../term";
import { type Arrow, Pill } from "./arrows";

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

const countEntries = (count: number) => (count > 1 ? `${count} entries` : "entry");

function cardOf({ kind, term, count, positive, read, entry }: CardMessage): Card {
  const reply = (yes: string, no: string): Card => (positive ? ["yes", yes] : ["no", no]);
  const last = entry?.index ? `last entry ${entry.index}, term ${entry.term}` : "";

  switch (kind) {
    case "heartbeat":
      return ["", "heartbeat"];
    case "entries": {
      const more = count > 1 ? ` +${count - 1}` : "";
      const text = entry?.label ? entry.label + more : countEntries(count);
      return [`entry ${termClass(entry?.term ?? term)}`, text];
    }
    case "append-reply":
      return reply("success", "rejected");
    case "vote-request":
      return last ? ["vote", "vote request", last] : ["vote", "vote request"];
    case "pre-vote-request":
      return last ? ["vote", "pre-vote request", last] : ["vote", "pre-vote request"];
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

/** Returns the colour and the labels of a message's arrow. A routine message has no label. */
export function styleOf(m: CardMessage): Pick<Arrow, "tone" | "labels"> {
  const [tone, name, detail] = cardOf(m);
  const shortEntries = (m.count === 1 && m.entry?.shortLabel) || countEntries(m.count);
  const short = m.kind === "entries" ? shortEntries : name.replace(" request", "?");
  const labels = [...(detail ? [[name, detail]] : []), [name], [short]];
  return { tone: `${m.kind} ${tone}`, labels: isRoutine(m) ? [] : labels };
}

/** A message, centered on the origin: a labelled card, or a dot if it is routine. */
export function MessageCard({ message, size = 13 }: { message: CardMessage; size?: number }) {
  const { tone, labels } = styleOf(message);
  const lines = labels.at(-1);
  return (
    <g class={`f-tone ${tone}`}>
      {lines ? <Pill lines={lines} size={size} /> : <circle class="f-dot" r="4.5" />}
    </g>
  );
}
