import type { Arrow, Frame } from "../../engine/types";
import type { Point } from "../../shared/geometry";
import { millisecond, second } from "../../shared/time";

/** The zoom levels of the space-time diagram: how much simulated time it shows, in nanoseconds. */
export const timeWindows: readonly { label: string; value: number }[] = [
  { label: "20 ms", value: 20 * millisecond },
  { label: "50 ms", value: 50 * millisecond },
  { label: "100 ms", value: 100 * millisecond },
  { label: "200 ms", value: 200 * millisecond },
  { label: "500 ms", value: 500 * millisecond },
  { label: "1 s", value: second },
  { label: "2 s", value: 2 * second },
  { label: "5 s", value: 5 * second },
];

/**
 * The pixel positions and visible time range of the space-time diagram. Time runs downwards. Once the
 * diagram is full, it scrolls to keep the current time at the bottom.
 */
export interface SpaceTimeLayout {
  width: number;
  height: number;
  top: number;
  bottom: number;
  /** The simulated time at the top edge of the diagram, in nanoseconds. */
  from: number;
  until: number;
  /** The playback position, in simulated nanoseconds. */
  now: number;
  /**
   * The simulated time that maps to y = 0 in the diagram's scrolling content. It seldom changes, so
   * scrolling updates one SVG transform instead of every element.
   */
  origin: number;
  /** The horizontal distance between the vertical lines (tracks) of adjacent members, in pixels. */
  pitch: number;
  /** The x coordinate of each member's vertical line, by member ID. */
  members: Map<number, number>;
  /** The x coordinate of each client's vertical line, by name. */
  clients: Map<string, number>;
}

/** The pixels reserved for time labels at the left of the space-time diagram. */
const axisWidth = 58;

/** The pixels reserved for member names at the top of the space-time diagram. */
const headerHeight = 34;

/** The bottom margin of the space-time diagram, in pixels. */
const footerHeight = 12;

/** The width of a client's column in the space-time diagram, as a fraction of a member's. */
const clientTrackRatio = 0.6;

/**
 * Lays out a column for each member and then each client, showing the last `span` simulated nanoseconds in
 * `width` by `height` pixels.
 */
export function layOutSpaceTime(
  frame: Frame,
  clients: string[],
  span: number,
  width: number,
  height: number,
): SpaceTimeLayout {
  const ids = frame.members.map((m) => m.id);
  const pitch = Math.min(
    150,
    (width - axisWidth - 8) / Math.max(1, ids.length + clients.length * clientTrackRatio),
  );
  const firstClient = axisWidth + pitch * ids.length;
  return {
    width,
    height,
    top: headerHeight,
    bottom: Math.max(headerHeight + 1, height - footerHeight),
    from: Math.max(0, frame.time - span),
    until: Math.max(span, frame.time),
    now: frame.time,
    origin: Math.floor(Math.max(0, frame.time - span) / span) * span,
    pitch,
    members: new Map(ids.map((id, i) => [id, axisWidth + pitch * (i + 0.5)])),
    clients: new Map(clients.map((name, i) => [name, firstClient + pitch * clientTrackRatio * (i + 0.5)])),
  };
}

/** Converts a duration in simulated nanoseconds to a height in pixels. */
function timeToHeight(layout: SpaceTimeLayout, time: number): number {
  return (time / (layout.until - layout.from)) * (layout.bottom - layout.top);
}

/** Returns how many pixels below the reference time layout.origin the simulated `time` is drawn. */
export function offsetFromOrigin(layout: SpaceTimeLayout, time: number): number {
  return timeToHeight(layout, time - layout.origin);
}

/** Returns how many pixels the diagram has scrolled since the reference time layout.origin. */
export function scrollOffset(layout: SpaceTimeLayout): number {
  return timeToHeight(layout, layout.from - layout.origin);
}

/** Returns the y coordinate of `time`, in simulated nanoseconds, in the space-time diagram. */
export function timeToY(layout: SpaceTimeLayout, time: number): number {
  return layout.top + timeToHeight(layout, time - layout.from);
}

/**
 * Returns the segment that a message has travelled so far, with y relative to layout.origin; null if its
 * sender or receiver is not drawn.
 */
export function arrowPath(layout: SpaceTimeLayout, arrow: Arrow): { from: Point; to: Point } | null {
  const track = (id: number) => (id === 0 ? layout.clients.get(arrow.client ?? "") : layout.members.get(id));
  const [a, b] = [track(arrow.from), track(arrow.to)];
  if (a === undefined || b === undefined) return null;
  const latency = Math.max(1, arrow.arrived - arrow.sent);
  const fraction = arrow.inFlight
    ? (layout.now - arrow.sent) / latency
    : arrow.lostInTransit
      ? dropFraction(layout, a, b)
      : 1;
  return {
    from: { x: a, y: offsetFromOrigin(layout, arrow.sent) },
    to: {
      x: a + (b - a) * fraction,
      y: offsetFromOrigin(layout, arrow.inFlight ? layout.now : arrow.arrived),
    },
  };
}

/**
 * Returns the fraction of the way from x coordinate `a` to `b` at which a lost message ends: about half, but
 * never on another member's line, where it would look delivered.
 */
function dropFraction(layout: SpaceTimeLayout, a: number, b: number): number {
  const tracks = Math.round(Math.abs(b - a) / layout.pitch);
  return tracks > 0 && tracks % 2 === 0 ? 0.5 - 0.5 / tracks : 0.5;
}

/** Returns the times of the axis ticks in simulated nanoseconds: round values at least 44 pixels apart. */
export function timeTicks(layout: SpaceTimeLayout): number[] {
  const maxTicks = Math.max(1, Math.floor((layout.bottom - layout.top) / 44));
  const span = layout.until - layout.from;
  let step = 1000;
  for (let power = 1000; span / step > maxTicks; power *= 10) {
    step = [1, 2, 5, 10].map((n) => n * power).find((n) => span / n <= maxTicks) ?? power * 10;
  }
  const first = Math.max(0, Math.ceil(layout.from / step) * step);
  const found: number[] = [];
  for (let time = first; time <= layout.now; time += step) found.push(time);
  return found;
}
