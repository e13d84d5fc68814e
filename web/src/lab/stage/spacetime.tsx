import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import type { Member } from "../../engine/display";
import type { Arrow, FaultSpan, Frame, Point, RoleSpan } from "../../engine/types";
import { roleLabel } from "../../shared/figure/member";
import { isRoutine, MessageCard } from "../../shared/figure/message";
import { heading, pointAlong, px } from "../../shared/geometry";
import { termClass } from "../../shared/term";
import { formatTick } from "../../shared/time";
import { openMenu } from "./context-menu";
import {
  arrowPath,
  offsetFromOrigin,
  type SpaceTimeLayout,
  scrollOffset,
  timeTicks,
  timeToY,
} from "./spacetime-layout";

/**
 * The state and layout of the space-time diagram, and the callback that seeks to an event.
 */
interface SpaceTimeProps {
  frame: Frame;
  layout: SpaceTimeLayout;
  onSeek?: (time: number) => void;
}

/**
 * Draws a Lamport space-time diagram: each member is a vertical line, time runs downwards, and messages are
 * slanted lines.
 */
export function SpaceTimeDiagram(props: SpaceTimeProps) {
  const { frame, layout, onSeek = () => {} } = props;
  const { arrows, points } = frame.spaceTime ?? { arrows: [], points: [] };
  return (
    // biome-ignore lint/a11y/useSemanticElements: an SVG can't be a fieldset.
    <svg
      class="space-time"
      viewBox={`0 0 ${px(layout.width)} ${px(layout.height)}`}
      role="group"
      aria-label="Space-time: a track for each member, with time running downwards"
    >
      <Axis layout={layout} />
      {[...layout.clients].map(([name, x]) => (
        <ClientTrack key={name} name={name} x={x} layout={layout} />
      ))}
      <svg y={layout.top} width={layout.width} height={px(layout.bottom - layout.top)} aria-hidden="true">
        <g transform={`translate(0 ${px(-scrollOffset(layout))})`}>
          {frame.members.map((m) => (
            <MemberTrack key={m.id} member={m} spans={frame.tracks?.roles ?? []} layout={layout} />
          ))}
          <Arrows arrows={arrows} layout={layout} />
          {frame.members.map((m) => (
            <Faults key={m.id} member={m.id} faults={frame.tracks?.faults ?? []} layout={layout} />
          ))}
          <EventMarks points={points} layout={layout} onSeek={onSeek} />
        </g>
      </svg>
      <path class="now" d={`M0 ${px(timeToY(layout, layout.now))}H${layout.width}`} />
      {frame.members.map((m) => (
        <TrackHeader key={m.id} member={m} layout={layout} />
      ))}
    </svg>
  );
}

/** The time labels and horizontal grid lines of the space-time diagram. */
function Axis({ layout }: { layout: SpaceTimeLayout }) {
  return (
    <g class="time-axis">
      {timeTicks(layout).map((time) => {
        const y = px(timeToY(layout, time));
        return (
          <g key={time}>
            <path d={`M54 ${y}H${layout.width}`} />
            <text x="50" y={px(timeToY(layout, time) + 4)}>
              {formatTick(time)}
            </text>
          </g>
        );
      })}
    </g>
  );
}

/**
 * Draws a member's vertical line. Its thickness shows the member's role over time, and labels show the
 * terms.
 */
function MemberTrack({
  member,
  spans,
  layout,
}: {
  member: Member;
  spans: RoleSpan[];
  layout: SpaceTimeLayout;
}) {
  const x = px(layout.members.get(member.id) ?? 0);
  const visible = spans.filter(
    (r) => r.member === member.id && r.from < layout.now && (r.until === 0 || r.until > layout.from),
  );
  return (
    <g class="track">
      {visible.map((span) => {
        const from = offsetFromOrigin(layout, Math.max(span.from, layout.origin));
        const to = offsetFromOrigin(layout, span.until === 0 ? layout.now : Math.min(span.until, layout.now));
        const named = span.from > layout.origin && span.role !== "down" && to - from > 14;
        return (
          <g key={span.from} class={`span ${span.role}`}>
            <path d={`M${x} ${px(from)}V${px(to)}`}>
              <title>{`${member.name} ${roleLabel(span)}, term ${span.term}`}</title>
            </path>
            {named && (
              <g class="term-mark" transform={`translate(${x} ${px(from + 9)})`}>
                <rect class={termClass(span.term)} x="-9" y="-7" width="18" height="14" rx="3" />
                <text y="4">{span.term}</text>
              </g>
            )}
          </g>
        );
      })}
    </g>
  );
}

/**
 * Draws the periods in which `member` was crashed, paused or partitioned, beside its vertical line in the
 * space-time diagram.
 */
function Faults({
  member,
  faults,
  layout,
}: {
  member: number;
  faults: FaultSpan[];
  layout: SpaceTimeLayout;
}) {
  const x = px((layout.members.get(member) ?? 0) - 12);
  const visible = faults.filter(
    (f) => f.members.includes(member) && f.from < layout.now && (f.until === 0 || f.until > layout.from),
  );
  return (
    <>
      {visible.map((fault) => {
        const from = offsetFromOrigin(layout, Math.max(fault.from, layout.from));
        const to = offsetFromOrigin(
          layout,
          fault.until === 0 ? layout.now : Math.min(fault.until, layout.now),
        );
        return (
          <g key={`${fault.from} ${fault.label}`} class="fault-span">
            <path d={`M${x} ${px(from)}V${px(to)}`}>
              <title>{fault.label}</title>
            </path>
            {to - from > 7 * fault.label.length && (
              <text transform={`translate(${px(Number(x) - 5)} ${px((from + to) / 2)}) rotate(-90)`}>
                {fault.label}
              </text>
            )}
          </g>
        );
      })}
    </>
  );
}

/** Draws a client's name and vertical line in the space-time diagram. */
function ClientTrack({ name, x, layout }: { name: string; x: number; layout: SpaceTimeLayout }) {
  return (
    <g class="client-track">
      <path d={`M${px(x)} ${layout.top}V${px(layout.bottom)}`} />
      <text x={px(x)} y={layout.top - 8}>
        {name.length > 4 ? `${name.slice(0, 3)}…` : name}
      </text>
    </g>
  );
}

/** A member's name and role above its vertical line. */
function TrackHeader({ member, layout }: { member: Member; layout: SpaceTimeLayout }) {
  const { id, name, role } = member;
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users open a member's menu in the cluster.
    <g
      class={`track-head ${role}`}
      transform={`translate(${px(layout.members.get(id) ?? 0)} 14)`}
      onClick={(event) => openMenu({ kind: "member", id }, event)}
    >
      <text class="name">{name}</text>
      {layout.pitch >= 58 && (
        <text y="14">{member.paused ? "paused" : roleLabel(member, member.isolated)}</text>
      )}
    </g>
  );
}

/** Where on its arrow a message has its card. */
const cardFraction = 0.6;

/** Returns the arrows that get a card: all that matter, except those whose card would cover an earlier one. */
function labelledArrows(arrows: Arrow[], layout: SpaceTimeLayout): Set<Arrow> {
  const placed: { arrow: Arrow; x: number; y: number }[] = [];
  for (const arrow of arrows) {
    const path = !isRoutine(arrow) && !arrow.dropped && arrowPath(layout, arrow);
    if (!path) continue;
    const { x, y } = pointAlong(path, cardFraction);
    if (placed.every((other) => Math.abs(other.x - x) > 84 || Math.abs(other.y - y) > 24))
      placed.push({ arrow, x, y });
  }
  return new Set(placed.map((card) => card.arrow));
}

/**
 * Draws all messages as arrows. Delivered and dropped messages no longer change, so their elements are
 * cached.
 */
function Arrows({ arrows, layout }: { arrows: Arrow[]; layout: SpaceTimeLayout }) {
  const cache = useRef({ layoutKey: "", elements: new Map<string, JSX.Element>() });
  const labelled = labelledArrows(arrows, layout);
  const layoutKey = [
    layout.origin,
    layout.until - layout.from,
    layout.height,
    layout.pitch,
    layout.members.size,
  ].join();
  const known =
    cache.current.layoutKey === layoutKey ? cache.current.elements : new Map<string, JSX.Element>();
  const elements = new Map<string, JSX.Element>();
  const paths = arrows.map((arrow) => {
    const key = `${arrow.id} ${arrow.inFlight} ${arrow.arrived} ${arrow.dropped} ${labelled.has(arrow)}`;
    const old = arrow.inFlight ? undefined : known.get(key);
    const path = old ?? (
      <MessageArrow key={arrow.id} arrow={arrow} layout={layout} hasCard={labelled.has(arrow)} />
    );
    elements.set(key, path);
    return path;
  });
  cache.current = { layoutKey, elements };
  return <g class="arrows">{paths}</g>;
}

/**
 * Draws a message as a line from sender to receiver, with its card on it. The line of a
 * dropped message ends in a cross.
 */
function MessageArrow({
  arrow,
  layout,
  hasCard,
}: {
  arrow: Arrow;
  layout: SpaceTimeLayout;
  hasCard: boolean;
}) {
  const path = arrowPath(layout, arrow);
  if (!path) return null;
  const { from, to } = path;
  const d = `M${px(from.x)} ${px(from.y)}L${px(to.x)} ${px(to.y)}`;
  const at = pointAlong(path, cardFraction);
  const state = arrow.dropped ? " dropped" : arrow.inFlight ? " in-flight" : "";
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users open a message's menu from the Messages tab.
    <g
      class={`arrow ${arrow.kind}${state}`}
      data-id={arrow.id}
      onClick={(event) => openMenu({ kind: arrow.inFlight ? "message" : "arrow", id: arrow.id }, event)}
    >
      <title>{arrow.dropped ? `${arrow.label} (${arrow.dropped})` : arrow.label}</title>
      <path class="hit-area" d={d} />
      <path class="arrow-line" d={d} />
      {!arrow.dropped && !arrow.inFlight && (
        <path
          class="tip"
          d="M0 0-7-3.5V3.5z"
          transform={`translate(${px(to.x)} ${px(to.y)}) rotate(${px(heading(path))})`}
        />
      )}
      {arrow.dropped && (
        <path class="lost-mark" d="M-5-5 5 5M5-5-5 5" transform={`translate(${px(to.x)} ${px(to.y)})`} />
      )}
      {hasCard && (
        <g transform={`translate(${px(at.x)} ${px(at.y)})`}>
          <MessageCard message={arrow} size={11} />
        </g>
      )}
    </g>
  );
}

/** SVG path data for the icon of each kind of event. */
const eventShapes: Record<Point["kind"], string> = {
  election: "M-7 0-3.5-6H3.5L7 0 3.5 6H-3.5z",
  fault: "M1-8-6 2H-1L-2 8 6-3H1z",
  response: "M-5 0-1.5 4 5-4",
  stale: "M-5 0-1.5 4 5-4",
  refused: "M-4-4 4 4M4-4-4 4",
  unknown: "M-4-3a4 4 0 1 1 5 4l-1 2M0 6v1",
  other: "M-4 0 0-4 4 0 0 4z",
};

/** The icon for a kind of event. */
function EventMark({ kind }: Pick<Point, "kind">) {
  return <path class={`point-mark ${kind}`} d={eventShapes[kind]} />;
}

/** Draws events such as elections and faults on the members' lines, labelled where there is room. */
function EventMarks({
  points,
  layout,
  onSeek,
}: {
  points: Point[];
  layout: SpaceTimeLayout;
  onSeek: (t: number) => void;
}) {
  const maxChars = Math.floor((layout.pitch - 22) / 6);
  const lowest = new Map<number, number>();
  return (
    <g class="points">
      {points.map((point, i) => {
        const x = layout.members.get(point.member);
        if (x === undefined) return null;
        const y = offsetFromOrigin(layout, point.time);
        const isFree = y - (lowest.get(point.member) ?? -Infinity) >= lineHeight;
        const lines = isFree ? wrap(point.text, maxChars) : [];
        if (lines.length > 0) lowest.set(point.member, y + lineHeight * (lines.length - 1));
        return (
          // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users select an event from the Messages tab.
          <g
            key={`${point.time} ${point.member} ${i}`}
            class="point"
            transform={`translate(${px(x)} ${px(y)})`}
            onClick={() => onSeek(point.time)}
          >
            <title>{point.text}</title>
            <circle class="point-background" r="9" />
            <EventMark kind={point.kind} />
            {lines.map((line, k) => (
              <text key={k} x="12" y={4 + lineHeight * k}>
                {line}
              </text>
            ))}
          </g>
        );
      })}
    </g>
  );
}

const lineHeight = 13;
const maxLines = 3;

/** Breaks a text into lines of `maxChars` characters. If it does not fit as a whole, there are none. */
function wrap(text: string, maxChars: number): string[] {
  const lines = text.match(new RegExp(`\\S.{0,${Math.max(0, maxChars - 1)}}(?= |$)`, "g")) ?? [];
  return lines.length <= maxLines && lines.join(" ") === text ? lines : [];
}
