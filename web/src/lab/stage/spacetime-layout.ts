import type { Arrow, Frame } from "../../engine/types";
import type { Point } from "../../shared/geometry";
import { millisecond, second } from "../../shared/time";

/** The spans of time that can be shown. */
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
 * The layout of the space-time diagram. Time runs downwards, and the playhead is at the lower end once the
 * run is long enough.
 */
export interface SpaceTimeLayout {
  width: number;
  height: number;
  top: number;
  bottom: number;
  /** The times at the top and at the bottom. At the beginning of a run, the bottom is in the future. */
  from: number;
  until: number;
  /** The playhead. */
  now: number;
  /**
   * A time at or before `from` that seldom changes. Elements are placed relative to it, so
   * that they stay the same while the whole diagram moves up.
   */
  origin: number;
  /** The distance between the tracks of members. */
  pitch: number;
  members: Map<number, number>;
  clients: Map<string, number>;
}

const axisWidth = 58;
const headerHeight = 56;
const footerHeight = 12;
/** The width of a client's track in relation to a member's. */
const clientTrackRatio = 0.6;

/** Lays out the tracks of the members and, to their right, those of the clients. */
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

/** Converts a length of time to pixels. */
function timeToHeight(layout: SpaceTimeLayout, time: number): number {
  return (time / (layout.until - layout.from)) * (layout.bottom - layout.top);
}

/** The distance of a time from the origin, in pixels. */
export function offsetFromOrigin(layout: SpaceTimeLayout, time: number): number {
  return timeToHeight(layout, time - layout.origin);
}

/** The distance of the origin from the upper end of the diagram, in pixels. */
export function scrollOffset(layout: SpaceTimeLayout): number {
  return timeToHeight(layout, layout.from - layout.origin);
}

/** Returns the y coordinate of a time. */
export function timeToY(layout: SpaceTimeLayout, time: number): number {
  return layout.top + timeToHeight(layout, time - layout.from);
}

/**
 * Returns the path that a message has travelled so far, relative to the origin; null if an endpoint has no
 * track.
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
 * Returns where a lost message ends: about halfway, but never on another track, where it would look
 * delivered.
 */
function dropFraction(layout: SpaceTimeLayout, a: number, b: number): number {
  const tracks = Math.round(Math.abs(b - a) / layout.pitch);
  return tracks > 0 && tracks % 2 === 0 ? 0.5 - 0.5 / tracks : 0.5;
}

/** The round times to label on the axis, at least 44 pixels apart. */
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
