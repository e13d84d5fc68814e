import { useRef } from "preact/hooks";
import type { Message } from "../../engine/types";
import {
  along,
  clientPath,
  heading,
  linkPath,
  type Path,
  progress,
  px,
  type Ring,
} from "../../shared/geometry";
import { Glyph, strokes } from "../../shared/glyph";
import type { Now } from "../ui/frame-hooks";
import type { ClientSpot } from "./client-layout";
import type { Open } from "./menu-triggers";

export interface MessagesProps {
  now: Now;
  ring: Ring;
  spots: Map<string, ClientSpot>;
  /** Whether playback is too fast to follow a single message. */
  swift: boolean;
  onOpen: Open;
}

/** The messages in flight. Their positions depend only on the time. */
export function Messages({ now, ring, spots, swift, onOpen }: MessagesProps) {
  const { messages, time } = now.value;
  const swarms = (m: Message) => swift && !m.lost;
  return (
    <g class="messages">
      {swift && <Swarm messages={messages.filter(swarms)} ring={ring} time={time} spots={spots} />}
      {messages.map((message) => {
        if (swarms(message)) return null;
        const path = route(message, ring, spots);
        return path && <Flying key={message.id} message={message} path={path} now={time} onOpen={onOpen} />;
      })}
    </g>
  );
}

/**
 * Messages that are visible for only one or two animation frames, too short to click or read them. All lines of a kind are
 * one path, because creating and removing elements for each message would take most of the time.
 */
function Swarm({
  messages,
  ring,
  time,
  spots,
}: Pick<MessagesProps, "ring" | "spots"> & { messages: Message[]; time: number }) {
  const known = useRef(new Set<string>());
  const ways = new Map([...known.current].map((kind) => [kind, ""]));
  for (const message of messages) {
    const path = route(message, ring, spots);
    if (!path) continue;
    const { x, y } = along(path, progress(message, time));
    strokes(message, heading(path)).forEach(([kind, way], i) => {
      const key = `${i} ${kind}`; // sorted, so that the marks inside glyphs are above all glyphs
      ways.set(key, `${ways.get(key) ?? ""}M${px(x)} ${px(y)}${way}`);
      known.current.add(key);
    });
  }
  return (
    <g class="swarm">
      {[...ways.keys()].sort().map((key) => (
        <path key={key} class={key.slice(2)} d={ways.get(key)} />
      ))}
    </g>
  );
}

/** The path of a message; null if one of its ends is not on the stage. */
function route(message: Message, ring: Ring, spots: Map<string, ClientSpot>): Path | null {
  const shown = [message.from, message.to].every((id) => id === 0 || ring.ids.includes(id));
  if (!shown) return null;
  if (message.from !== 0 && message.to !== 0) return linkPath(ring, message.from, message.to);
  const client = spots.get(message.client ?? "");
  if (!client) return null;
  const path = clientPath(ring, message.from || message.to, client);
  return message.from === 0 ? path : { from: path.to, to: path.from };
}

interface FlyingProps {
  message: Message;
  path: Path;
  now: number;
  onOpen: Open;
}

/** A message in flight. With the keyboard, it is reached through the list of messages in flight. */
function Flying({ message, path, now, onOpen }: FlyingProps) {
  const at = along(path, progress(message, now));
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the list of messages offers the same by keyboard.
    <g
      class={`message ${message.kind}${message.lost ? " lost" : ""}`}
      data-id={message.id}
      onClick={() => onOpen({ kind: "message", id: message.id }, at)}
    >
      <title>{message.lost ? `${message.label} (lost: the link is cut)` : message.label}</title>
      <g transform={`translate(${px(at.x)} ${px(at.y)})`}>
        <circle class="touch" r="13" />
        <Glyph message={message} heading={heading(path)} />
        {message.lost && <path class="lost-mark" d="M-9-9 9 9M9-9-9 9" />}
      </g>
    </g>
  );
}
