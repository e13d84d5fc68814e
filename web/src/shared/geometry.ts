import type { Message } from "../engine/types";

/** A position or offset in a diagram, in pixels. */
export interface Point {
  x: number;
  y: number;
}

/**
 * The layout of the lab's cluster diagram, in pixels: members on an ellipse, each with a strip of log
 * entries.
 */
export interface Ring {
  width: number;
  height: number;
  /** The radius of a member's circle in pixels, including the timer countdown arc around it. */
  radius: number;
  /** The member IDs, clockwise from the top. positions and stripOffsets have the same order. */
  ids: number[];
  positions: Point[];
  center: Point;
  /**
   * For each member, the offset from its center to the top center of the row of log entries drawn next to
   * it.
   */
  stripOffsets: Point[];
  /** The maximum width of the strip of log entries next to a member; 0 if there is no room for strips. */
  stripWidth: number;
}

/** How many pixels a message keeps to the right of its link, so that opposite directions do not overlap. */
const laneOffset = 10;

/** Returns the mean of `points`, or the origin if there are none. */
export function centroid(points: Point[]): Point {
  const sum = points.reduce((a, p) => ({ x: a.x + p.x, y: a.y + p.y }), { x: 0, y: 0 });
  const n = Math.max(1, points.length);
  return { x: sum.x / n, y: sum.y / n };
}

/** The line segment along which a message is animated. */
export interface Path {
  from: Point;
  to: Point;
}

/** Returns the line along which messages are animated between the members with IDs `from` and `to`. */
export function linkPath(r: Ring, from: number, to: number): Path {
  const a = memberPosition(r, from);
  const b = memberPosition(r, to);
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const u = { x: (b.x - a.x) / length, y: (b.y - a.y) / length };
  const rim = Math.min(r.radius + 12, length / 2);
  const side = { x: -u.y * laneOffset, y: u.x * laneOffset };
  return {
    from: { x: a.x + u.x * rim + side.x, y: a.y + u.y * rim + side.y },
    to: { x: b.x - u.x * rim + side.x, y: b.y - u.y * rim + side.y },
  };
}

/** Returns the center of the member with ID `member` in layout `r`, or r.center if it is not drawn. */
export function memberPosition(r: Ring, member: number): Point {
  return r.positions[r.ids.indexOf(member)] ?? r.center;
}

/** Returns the ID of the member drawn at `point`, or 0 if there is none. */
export function memberAt(r: Ring, point: Point): number {
  const distances = r.positions.map((s) => Math.hypot(s.x - point.x, s.y - point.y));
  const nearest = distances.indexOf(Math.min(...distances));
  return (distances[nearest] ?? Infinity) <= r.radius + 6 ? (r.ids[nearest] ?? 0) : 0;
}

/** Returns the fraction of its path that a message has travelled. A lost message stops halfway. */
export function messageProgress(message: Pick<Message, "sent" | "arrives" | "lost">, now: number): number {
  const latency = message.arrives - message.sent;
  const fraction = latency <= 0 ? 1 : Math.min(1, Math.max(0, (now - message.sent) / latency));
  return message.lost ? Math.min(fraction, 0.5) : fraction;
}

/** Returns the point at `fraction` of `path`, where 0 is its start and 1 its end. */
export function pointAlong(path: Path, fraction: number): Point {
  return {
    x: path.from.x + (path.to.x - path.from.x) * fraction,
    y: path.from.y + (path.to.y - path.from.y) * fraction,
  };
}

/** Returns the direction of `path` in degrees, clockwise from the positive x axis. */
export function heading(path: Path): number {
  return (Math.atan2(path.to.y - path.from.y, path.to.x - path.from.x) * 180) / Math.PI;
}

/** Whether the log entries of `member` are drawn above it, which moves its status badges below it. */
export function isStripAbove(r: Ring, member: number): boolean {
  return stripOffset(r, member).y < 0;
}

/**
 * Returns the top center of the row of log entries drawn next to `member`, relative to the member's center.
 */
export function stripOffset(r: Ring, member: number): Point {
  return r.stripOffsets[r.ids.indexOf(member)] ?? { x: 0, y: 0 };
}

/** Formats a number for SVG. Two decimals are enough for every screen and keep the SVG small. */
export function px(value: number): string {
  return String(Math.round(value * 100) / 100);
}

/** Returns the line along which requests are animated from `client` to the member with ID `member`. */
export function clientPath(
  r: Ring,
  member: number,
  client: { at: Point; side: 1 | -1; width: number },
): Path {
  const m = memberPosition(r, member);
  const from = { x: client.at.x - client.side * (client.width / 2 + 2), y: client.at.y };
  const length = Math.hypot(from.x - m.x, from.y - m.y) || 1;
  const rim = Math.min(r.radius + 4, length);
  return {
    from,
    to: { x: m.x + ((from.x - m.x) * rim) / length, y: m.y + ((from.y - m.y) * rim) / length },
  };
}
