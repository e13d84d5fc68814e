import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Message } from "../engine/play";
import type { Frame } from "../engine/types";
import { ArrowLine, Pill, translate } from "../shared/figure/arrows";
import { textWidth } from "../shared/figure/svg-signs";
import { svgButton } from "../shared/figure/targets";
import { px } from "../shared/geometry";
import { type Player, useFrame } from "../shared/player";
import { useSize } from "../shared/size";
import { termClass } from "../shared/term";
import { formatDuration, millisecond, second } from "../shared/time";
import { nameMessage, openMessage } from "./message";

/** The height of a message, and the room for the times, in pixels. */
const rowHeight = 28;
const timeWidth = 62;

/** A pause that is longer than this is named, in nanoseconds. */
const minGap = 20 * millisecond;

/** The last messages as a sequence diagram. Each has a row, in the order of arrival, so time is not to scale. */
export function SpaceTime({ player }: { player: Player }) {
  const all = useFrame(player, "spaceTime");
  const [showsHeartbeats, setShowsHeartbeats] = useState(false);
  const box = useRef<HTMLDivElement>(null);
  const { width } = useSize(box, { width: 800, height: 0 });
  const { members, cards, time } = player.frame.peek() as Frame;

  const messages = all
    .filter((m) => showsHeartbeats || !m.minor)
    .toSorted((a, b) => (a.arrives ?? 0) - (b.arrives ?? 0));
  const [first = "", ...others] = cards.map((c) => c.name);
  const lanes = [
    ...new Set([first, ...members.map((m) => m.name), ...others, ...messages.flatMap((m) => [m.from, m.to])]),
  ];
  const xOf = (name: string) =>
    timeWidth + ((lanes.indexOf(name) + 0.5) * (width - timeWidth)) / lanes.length;
  const rows = messages.flatMap((m, i) => {
    const gap = (m.arrives ?? 0) - ((messages[i - 1] ?? m).arrives ?? 0);
    return gap > minGap ? [gap, m] : [m];
  });

  const last = messages.at(-1);
  useLayoutEffect(
    () => box.current?.scrollTo(0, box.current.scrollHeight),
    [last?.id, last?.arrives, showsHeartbeats],
  );
  const onKeyDown = (event: KeyboardEvent) => {
    const buttons = [...(box.current?.querySelectorAll<SVGElement>("[role=button]") ?? [])];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) event.preventDefault();
    if (step) buttons[buttons.indexOf(event.target as SVGElement) + step]?.focus();
  };

  return (
    <section class="pane spacetime figure" aria-label="Space-time" onKeyDown={onKeyDown}>
      <div class="row pane-head">
        <small>Tap a message to see its fields.</small>
        <button
          type="button"
          class="text end"
          role="switch"
          aria-checked={showsHeartbeats}
          onClick={() => setShowsHeartbeats(!showsHeartbeats)}
        >
          <i class="switch" /> Heartbeats
        </button>
      </div>
      <div class="diagram" ref={box}>
        <svg class="lanes" width={width} height="24" aria-hidden="true">
          {lanes.map((name) => (
            <text key={name} x={px(xOf(name))} y="17">
              {name}
            </text>
          ))}
        </svg>
        {/* biome-ignore lint/a11y/useSemanticElements: SVG has no fieldset. */}
        <svg role="group" aria-label="Messages" width={width} height={rowHeight * rows.length + 8}>
          <path
            class="f-link"
            d={lanes.map((name) => `M${px(xOf(name))} 0v${rowHeight * rows.length}`).join("")}
          />
          {rows.map((row, i) => (
            <g key={i} transform={translate({ x: 0, y: rowHeight * (i + 0.5) })}>
              {typeof row === "number" ? (
                <text class="f-note f-soft" x="50%" y="4">
                  {formatDuration(row)} later
                </text>
              ) : (
                <Row
                  player={player}
                  message={row}
                  from={xOf(row.from)}
                  to={xOf(row.to)}
                  width={width}
                  isFlying={(row.arrives ?? 0) > time}
                  isTabStop={row === messages.findLast((m) => m.from !== m.to)}
                />
              )}
            </g>
          ))}
        </svg>
      </div>
    </section>
  );
}

interface RowProps {
  player: Player;
  message: Message;
  from: number;
  to: number;
  width: number;
  isFlying: boolean;
  isTabStop: boolean;
}

function Row({ player, message, from, to, width, isFlying, isTabStop }: RowProps) {
  const { label, details, term, fate, arrives = 0 } = message;
  const tone = term ? `${message.tone} ${termClass(term)}` : message.tone;
  const group = useRef<SVGGElement>(null);
  const whole = details ? `${label} · ${details.join(", ")}` : label;
  const text = textWidth(whole, 12) < (width - timeWidth) * 0.6 ? whole : label;

  // A label that would hide its arrow stands beside it.
  const half = textWidth(text, 12) / 2 + 12;
  const beside = [Math.max(from, to) + half, Math.min(from, to) - half].find(
    (x) => x > timeWidth + half - 8 && x < width - half,
  );
  const x = from !== to && Math.abs(to - from) < 2 * half + 16 && beside ? beside : (from + to) / 2;
  return (
    <>
      <text class="f-start f-soft" y="4">
        {(arrives / second).toFixed(3)} s
      </text>
      {from === to ? (
        <text class="f-note" x={px(x)} y="4">
          {label}
        </text>
      ) : (
        <>
          <ArrowLine
            arrow={{ tone, labels: [[text]], dotted: isFlying, lostAt: fate ? 1 : undefined }}
            curve={[
              { x: from, y: -4 },
              { x: from, y: -4 },
              { x: to, y: 4 },
            ]}
            scale={0.8}
          />
          <g
            ref={group}
            class={`f-message ${tone}`}
            transform={translate({ x, y: 0 })}
            aria-label={nameMessage(message)}
            {...svgButton(() => openMessage(player, message, group.current))}
            tabindex={isTabStop ? 0 : -1}
          >
            <Pill lines={[text]} size={12} />
          </g>
        </>
      )}
    </>
  );
}
