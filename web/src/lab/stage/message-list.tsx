import type { Player } from "../../shared/playback/player";
import { formatDuration, formatTime } from "../../shared/time";
import { useTextFrame } from "../ui/frame-hooks";
import { openMenu } from "./context-menu";
import { messageTitle } from "./target-menu";

/** The maximum number of past messages in the list. */
const maxPastMessages = 200;

/**
 * The space-time diagram as text: the messages in flight in order of arrival, and then past messages and
 * events, newest first. A message opens its menu, and an event seeks to its time.
 */
export function MessageList({ player }: { player: Player }) {
  const frame = useTextFrame(player, "time");
  const { arrows, points } = frame.spaceTime ?? { arrows: [], points: [] };
  const inFlight = frame.messages.toSorted((a, b) => a.arrives - b.arrives || a.id - b.id);
  const past = [
    ...points.map((p, i) => ({
      key: `point ${i}`,
      time: p.time,
      title: p.text,
      detail: "",
      onPick: () => void player.seek(p.time),
    })),
    ...arrows
      .filter((a) => !a.inFlight)
      .slice(-maxPastMessages)
      .map((a) => ({
        key: a.id,
        time: a.arrived,
        title: messageTitle(frame, a),
        detail: a.dropped ? `${a.label} (${a.dropped})` : a.label,
        onPick: (button: Element) => openMenu({ kind: "arrow", id: a.id }, button),
      })),
  ].sort((a, b) => b.time - a.time);

  return (
    <div class="scroll">
      <ul class="button-list" aria-label="Messages in flight">
        {inFlight.map((m) => (
          <Line
            key={m.id}
            when={m.lost ? "lost" : `in ${formatDuration(m.arrives - frame.time)}`}
            title={messageTitle(frame, m)}
            detail={m.label}
            onPick={(button) => openMenu({ kind: "message", id: m.id }, button)}
          />
        ))}
        {inFlight.length === 0 && <li class="empty">No messages are in flight.</li>}
      </ul>
      <ul class="button-list" aria-label="Past events, newest first">
        {past.map(({ key, time, ...line }) => (
          <Line key={key} when={formatTime(time)} {...line} />
        ))}
      </ul>
    </div>
  );
}

function Line(props: { when: string; title: string; detail: string; onPick: (button: Element) => void }) {
  return (
    <li>
      <button type="button" onClick={(event) => props.onPick(event.currentTarget)}>
        <span class="soft when">{props.when}</span>
        <b>{props.title}</b>
        <span class="soft">{props.detail}</span>
      </button>
    </li>
  );
}
