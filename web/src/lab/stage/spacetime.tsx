import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import type { Arrow, FaultSpan, Frame, Member, Point, RoleSpan } from "../../engine/types";
import { heading, px } from "../../shared/geometry";
import { Glyph } from "../../shared/glyph";
import { termClass } from "../../shared/term";
import { formatTick } from "../../shared/time";
import type { OpenMenu } from "./context-menu";
import { MemberShape } from "./member";
import { describeMember, roleLabel } from "./member-status";
import {
  arrowPath,
  offsetFromOrigin,
  type SpaceTimeLayout,
  scrollOffset,
  timeTicks,
  timeToY,
} from "./spacetime-layout";

/**
 * With more messages than this in the diagram, past messages get no icon, because icons would hide the
 * lines.
 */
const maxGlyphs = 120;

/**
 * The state and layout of the space-time diagram, and the callbacks that open a menu or seek to an event.
 */
interface SpaceTimeProps {
  frame: Frame;
  layout: SpaceTimeLayout;
  /** The factor from diagram coordinates to CSS pixels. */
  scale?: number;
  onOpen?: OpenMenu;
  onSeek?: (time: number) => void;
}

/**
 * Draws a Lamport space-time diagram: each member is a vertical line, time runs downwards, and messages are
 * slanted lines.
 */
export function SpaceTimeDiagram(props: SpaceTimeProps) {
  const { frame, layout, scale = 1, onOpen = () => {}, onSeek = () => {} } = props;
  const { arrows, points } = frame.spaceTime ?? { arrows: [], points: [] };
  return (
    // biome-ignore lint/a11y/useSemanticElements: an SVG can't be a fieldset.
    <svg
      class="diagram space-time"
      width={px(layout.width * scale)}
      height={px(layout.height * scale)}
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
          <Arrows arrows={arrows} layout={layout} onOpen={onOpen} />
          {frame.members.map((m) => (
            <Faults key={m.id} member={m.id} faults={frame.tracks?.faults ?? []} layout={layout} />
          ))}
          <EventMarks points={points} layout={layout} onSeek={onSeek} />
        </g>
      </svg>
      <path class="now" d={`M0 ${px(timeToY(layout, layout.now))}H${layout.width}`} />
      {frame.members.map((m) => (
        <TrackHeader key={m.id} member={m} layout={layout} onOpen={onOpen} />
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
              <title>{`${member.name} ${roleLabel({ role: span.role, isolated: false })}, term ${span.term}`}</title>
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

/** Draws a member's shape and name above its vertical line. A click opens the member's context menu. */
function TrackHeader({
  member,
  layout,
  onOpen,
}: {
  member: Member;
  layout: SpaceTimeLayout;
  onOpen: OpenMenu;
}) {
  const x = layout.members.get(member.id) ?? 0;
  const open = () => onOpen({ kind: "member", id: member.id }, { x, y: 20 });
  const isolated = member.isolated ? " isolated" : "";
  return (
    // biome-ignore lint/a11y/useSemanticElements: SVG has no button element.
    <g
      class={`member track-head ${member.role} ${member.kind}${isolated}`}
      id={`member-${member.id}`}
      role="button"
      tabindex={0}
      aria-haspopup="menu"
      aria-label={member.paused ? `${member.name} paused: ${describeMember(member)}` : describeMember(member)}
      transform={`translate(${px(x)} 20)`}
      onClick={open}
      onKeyDown={(event) => {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        open();
      }}
    >
      <circle class="focus-ring" r="18" />
      <MemberShape member={member} radius={15} />
      <text class="name" y="4">
        {member.name}{" "}
      </text>
      {layout.pitch >= 58 && (
        <text class="role" y="29">
          {member.paused ? "paused" : roleLabel(member)}
        </text>
      )}
    </g>
  );
}

/** The messages to draw in the space-time diagram, and the callback that opens a message's menu. */
interface ArrowsProps {
  arrows: Arrow[];
  layout: SpaceTimeLayout;
  onOpen: OpenMenu;
}

/**
 * Draws all messages as arrows. Delivered and dropped messages no longer change, so their elements are
 * cached.
 */
function Arrows({ arrows, layout, onOpen }: ArrowsProps) {
  const cache = useRef({ layoutKey: "", elements: new Map<string, JSX.Element>() });
  const glyphs = arrows.length <= maxGlyphs;
  const layoutKey = [
    layout.origin,
    layout.until - layout.from,
    layout.height,
    layout.pitch,
    layout.members.size,
    glyphs,
  ].join();
  const known =
    cache.current.layoutKey === layoutKey ? cache.current.elements : new Map<string, JSX.Element>();
  const elements = new Map<string, JSX.Element>();
  const paths = arrows.map((arrow) => {
    const key = `${arrow.id} ${arrow.inFlight} ${arrow.arrived} ${arrow.dropped}`;
    const old = arrow.inFlight ? undefined : known.get(key);
    const path = old ?? (
      <MessageArrow key={arrow.id} arrow={arrow} layout={layout} glyph={glyphs} onOpen={onOpen} />
    );
    elements.set(key, path);
    return path;
  });
  cache.current = { layoutKey, elements };
  return <g class="arrows">{paths}</g>;
}

/** One message of the space-time diagram. `glyph` shows its icon even when it is no longer in flight. */
interface MessageArrowProps {
  arrow: Arrow;
  layout: SpaceTimeLayout;
  glyph: boolean;
  onOpen: OpenMenu;
}

/**
 * Draws a message as a line from sender to receiver, with an icon for its type near the start. The line of a
 * dropped message ends in a cross.
 */
function MessageArrow({ arrow, layout, glyph, onOpen }: MessageArrowProps) {
  const path = arrowPath(layout, arrow);
  if (!path) return null;
  const { from, to } = path;
  const d = `M${px(from.x)} ${px(from.y)}L${px(to.x)} ${px(to.y)}`;
  const fraction = arrow.inFlight ? 1 : 0.4;
  const at = { x: from.x + (to.x - from.x) * fraction, y: from.y + (to.y - from.y) * fraction };
  const state = arrow.dropped ? " dropped" : arrow.inFlight ? " in-flight" : "";
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users open a message's menu from the list below the diagram.
    <g
      class={`arrow ${arrow.kind}${state}`}
      data-id={arrow.id}
      onClick={(event) => onOpen({ kind: arrow.inFlight ? "message" : "arrow", id: arrow.id }, event)}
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
      {(glyph || arrow.inFlight) && (
        <g transform={`translate(${px(at.x)} ${px(at.y)}) scale(.8)`}>
          <Glyph message={arrow} heading={heading(path)} />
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
  refused: "M-4-4 4 4M4-4-4 4",
  unknown: "M-4-3a4 4 0 1 1 5 4l-1 2M0 6v1",
  other: "M-4 0 0-4 4 0 0 4z",
};

/** The icon for a kind of event. */
export function EventMark({ kind }: Pick<Point, "kind">) {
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
        const free = y - (lowest.get(point.member) ?? -Infinity) >= 13 && maxChars >= 6;
        if (free) lowest.set(point.member, y);
        return (
          // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users select an event from the list below the diagram.
          <g
            key={`${point.time} ${point.member} ${i}`}
            class="point"
            transform={`translate(${px(x)} ${px(y)})`}
            onClick={() => onSeek(point.time)}
          >
            <title>{point.text}</title>
            <circle class="point-background" r="9" />
            <EventMark kind={point.kind} />
            {free && (
              <text x="12" y="4">
                {point.text.length > maxChars ? `${point.text.slice(0, maxChars - 1)}…` : point.text}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}
