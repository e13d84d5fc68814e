import { useEffect, useRef, useState } from "preact/hooks";
import { summarizeEvents } from "./event-log";
import type { Player } from "./playback/player";

/** The minimum time between screen reader announcements, so that each can be spoken in full. */
const announceIntervalMs = 2500;

/** Announces new events to screen readers through a live region. */
export function Announcer({ player }: { player: Player }) {
  const [text, setText] = useState("");
  const announced = useRef(0);
  useEffect(() => {
    const timer = setInterval(() => {
      const frame = player.frame.peek();
      if (!frame) return;
      const summary = summarizeEvents(frame, Math.min(announced.current, frame.time));
      announced.current = frame.time;
      if (summary !== "") setText(summary);
    }, announceIntervalMs);
    return () => clearInterval(timer);
  }, [player]);
  return (
    <div class="visually-hidden" aria-live="polite">
      {text}
    </div>
  );
}
