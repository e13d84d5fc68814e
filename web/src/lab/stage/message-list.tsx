import type { Arrow, Frame, Message } from "../../engine/types";
import { Glyph } from "../../shared/glyph";
import { formatDuration, formatTime } from "../../shared/time";
import type { OpenMenu } from "./context-menu";
import { EventMark } from "./spacetime";
import { messageTitle } from "./target-menu";

/** An accessible list of the messages in flight, in order of arrival. */
export function InFlightList({ frame, onOpen }: { frame: Frame; onOpen: OpenMenu }) {
  const sorted = [...frame.messages].sort((a, b) => a.arrives - b.arrives || a.id - b.id);
  return (
    <ul class="message-list" aria-label="Messages in flight">
      {sorted.map((m) => (
        <li key={m.id}>
          <MessageLine
            frame={frame}
            kind="message"
            message={m}
            label={m.label}
            when={describeArrival(m, frame.time)}
            onOpen={onOpen}
          />
        </li>
      ))}
      {sorted.length === 0 && <li class="empty">No messages are in flight.</li>}
    </ul>
  );
}

/** The maximum number of past messages in the list. */
const maxPastMessages = 200;

/**
 * Lists past messages and events, newest first, as an accessible alternative to the space-time diagram.
 * Clicking a message opens its context menu, and clicking an event seeks to it.
 */
export function PastEventList({
  frame,
  onOpen,
  onSeek,
}: {
  frame: Frame;
  onOpen: OpenMenu;
  onSeek: (time: number) => void;
}) {
  const { arrows, points } = frame.spaceTime ?? { arrows: [], points: [] };
  const lines = [
    ...points.map((point) => ({ time: point.time, point, arrow: null })),
    ...arrows
      .filter((a) => !a.inFlight)
      .slice(-maxPastMessages)
      .map((arrow) => ({ time: arrow.arrived, point: null, arrow })),
  ].sort((a, b) => b.time - a.time);
  return (
    <ul class="message-list" aria-label="Past events, newest first">
      {lines.map(({ time, point, arrow }, i) => (
        <li key={arrow ? arrow.id : `${time} ${i}`}>
          {arrow ? (
            <MessageLine
              frame={frame}
              kind="arrow"
              message={arrow}
              label={arrow.dropped ? `${arrow.label} (${arrow.dropped})` : arrow.label}
              when={formatTime(time)}
              onOpen={onOpen}
            />
          ) : (
            <button type="button" title="Go to this moment" onClick={() => onSeek(time)}>
              <svg width="28" height="22" viewBox="-14 -11 28 22" aria-hidden="true">
                <EventMark kind={point.kind} />
              </svg>
              <span>{point.text}</span>
              <span class="quiet">{formatTime(time)}</span>
            </button>
          )}
        </li>
      ))}
    </ul>
  );
}

/** The message to list, with its description (`label`) and formatted arrival time (`when`). */
interface MessageLineProps {
  frame: Frame;
  /** "message" for a message in flight; "arrow" for one that was already delivered or dropped. */
  kind: "message" | "arrow";
  message: Message | Arrow;
  label: string;
  when: string;
  onOpen: OpenMenu;
}

/** One row of a message list. A click opens the message's context menu. */
function MessageLine({ frame, kind, message, label, when, onOpen }: MessageLineProps) {
  return (
    <button
      type="button"
      aria-haspopup="menu"
      onClick={(event) => onOpen({ kind, id: message.id }, event.currentTarget)}
    >
      <svg width="28" height="22" viewBox="-14 -11 28 22" aria-hidden="true">
        <Glyph message={message} />
      </svg>
      <span>{messageTitle(frame, message)}</span>
      <span class="quiet">{label}</span>
      <span class="quiet">{when}</span>
    </button>
  );
}

/** Says how long after the simulated time `now` the message `m` arrives, or that a partition drops it. */
function describeArrival(m: Message, now: number): string {
  return m.lost ? "lost: the link is partitioned" : `arrives in ${formatDuration(m.arrives - now)}`;
}
