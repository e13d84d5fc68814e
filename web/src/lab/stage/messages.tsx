import { useRef } from "preact/hooks";
import type { Message } from "../../engine/types";
import {
  clientPath,
  heading,
  linkPath,
  messageProgress,
  type Path,
  pointAlong,
  px,
  type Ring,
} from "../../shared/geometry";
import { Glyph, glyphStrokes } from "../../shared/glyph";
import type { LatestFrame } from "../ui/frame-hooks";
import type { ClientPosition } from "./client-layout";
import type { OpenMenu } from "./context-menu";

/** The frame whose messages are drawn, and the positions of the members and clients that exchange them. */
interface MessagesProps {
  latest: LatestFrame;
  ring: Ring;
  positions: Map<string, ClientPosition>;
  /** Whether to draw all messages as a few unclickable SVG paths, which is cheaper during fast playback. */
  batched: boolean;
  onOpen: OpenMenu;
}

/**
 * Draws the in-flight messages in the cluster diagram, at their positions for the current simulated time.
 */
export function Messages({ latest, ring, positions, batched, onOpen }: MessagesProps) {
  const { messages, time } = latest.value;
  const isBatched = (m: Message) => batched && !m.lost;
  return (
    <g class="messages">
      {batched && (
        <MessageBatch messages={messages.filter(isBatched)} ring={ring} time={time} positions={positions} />
      )}
      {messages.map((message) => {
        if (isBatched(message)) return null;
        const path = messagePath(message, ring, positions);
        return (
          path && (
            <InFlightMessage key={message.id} message={message} path={path} now={time} onOpen={onOpen} />
          )
        );
      })}
    </g>
  );
}

/**
 * Draws messages during fast playback, when each is visible too briefly to click. Shapes of the same style
 * share one SVG path, because creating an element per message would dominate the rendering time.
 */
function MessageBatch({
  messages,
  ring,
  time,
  positions,
}: Pick<MessagesProps, "ring" | "positions"> & { messages: Message[]; time: number }) {
  const known = useRef(new Set<string>());
  const paths = new Map([...known.current].map((kind) => [kind, ""]));
  for (const message of messages) {
    const path = messagePath(message, ring, positions);
    if (!path) continue;
    const { x, y } = pointAlong(path, messageProgress(message, time));
    glyphStrokes(message, heading(path)).forEach(([kind, pathData], i) => {
      const key = `${i} ${kind}`; // sorting by i draws check marks above all outlines
      paths.set(key, `${paths.get(key) ?? ""}M${px(x)} ${px(y)}${pathData}`);
      known.current.add(key);
    });
  }
  return (
    <g class="message-batch">
      {[...paths.keys()].sort().map((key) => (
        <path key={key} class={key.slice(2)} d={paths.get(key)} />
      ))}
    </g>
  );
}

/** Returns the segment along which `message` travels, or null if its sender or receiver is not drawn. */
function messagePath(message: Message, ring: Ring, positions: Map<string, ClientPosition>): Path | null {
  const shown = [message.from, message.to].every((id) => id === 0 || ring.ids.includes(id));
  if (!shown) return null;
  if (message.from !== 0 && message.to !== 0) return linkPath(ring, message.from, message.to);
  const client = positions.get(message.client ?? "");
  if (!client) return null;
  const path = clientPath(ring, message.from || message.to, client);
  return message.from === 0 ? path : { from: path.to, to: path.from };
}

/** A message, the segment along which it travels, and the current time in simulated nanoseconds. */
interface InFlightMessageProps {
  message: Message;
  path: Path;
  now: number;
  onOpen: OpenMenu;
}

/** Draws a clickable message at its current point on `path`. Keyboard users use InFlightList instead. */
function InFlightMessage({ message, path, now, onOpen }: InFlightMessageProps) {
  const at = pointAlong(path, messageProgress(message, now));
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users open a message's menu from the list below the diagram.
    <g
      class={`message ${message.kind}${message.lost ? " lost" : ""}`}
      data-id={message.id}
      onClick={() => onOpen({ kind: "message", id: message.id }, at)}
    >
      <title>{message.lost ? `${message.label} (lost: the link is partitioned)` : message.label}</title>
      <g transform={`translate(${px(at.x)} ${px(at.y)})`}>
        <circle class="hit-area" r="13" />
        <Glyph message={message} heading={heading(path)} />
        {message.lost && <path class="lost-mark" d="M-9-9 9 9M9-9-9 9" />}
      </g>
    </g>
  );
}
