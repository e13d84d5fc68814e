import type { Point } from "../../shared/geometry";

/** A rectangle, given by the pixel coordinates of its edges. */
export interface Box {
  left: number;
  top: number;
  right: number;
  bottom: number;
}

/** The height, in pixels, of the row of log entries (log strip) next to a member. */
const stripHeight = 18;

/** The gap, in pixels, between a member and log entries drawn above it. */
const aboveGap = 15;

/** The gap, in pixels, between a member and log entries drawn below it. */
const belowGap = 10;

/**
 * Positions each member's row of log entries (strip), and returns the offsets from the members' `positions`.
 * Strips stay within `bounds`, avoid members and each other, and cover as little of the network links as
 * possible. Returns null if a strip does not fit.
 */
export function placeStrips(positions: Point[], radius: number, width: number, bounds: Box): Point[] | null {
  const placed: Box[] = [];
  const found: Point[] = [];
  const middle = positions.reduce((sum, s) => sum + s.y, 1) / positions.length;
  for (const position of positions) {
    const free = candidateOffsets(radius, width).filter((o) => {
      const box = boxAt(position, o, width);
      return (
        isInside(box, bounds) &&
        !positions.some((s) => coversMember(box, s, radius)) &&
        !placed.some((b) => overlaps(box, b))
      );
    });
    const links = positions.filter((s) => s !== position).map((s): [Point, Point] => [position, s]);
    const cost = (o: Point) => {
      const box = boxAt(position, o, width);
      const crossed = links.reduce((sum, [a, b]) => sum + lengthWithin(a, b, box), 0);
      const y = o.y + stripHeight / 2;
      const inward = position.y <= middle === y > 0 ? radius : 0;
      return crossed * 10 + Math.hypot(o.x, y) + inward;
    };
    const best = free.map((o) => ({ o, cost: cost(o) })).sort((a, b) => a.cost - b.cost)[0];
    if (!best) return null;
    found.push(best.o);
    placed.push(boxAt(position, best.o, width));
  }
  return found;
}

/** Returns the possible offsets of a log strip `width` pixels wide: above, below or beside its member. */
function candidateOffsets(radius: number, width: number): Point[] {
  const shifts = [0, 0.35 * radius, 0.8 * radius, width / 2].flatMap((x) => [x, -x]);
  const side = radius + 10 + width / 2;
  return [
    ...shifts.map((x) => ({ x, y: -(radius + aboveGap + stripHeight) })),
    ...shifts.map((x) => ({ x, y: radius + belowGap })),
    { x: -side, y: -stripHeight / 2 },
    { x: side, y: -stripHeight / 2 },
  ];
}

/** Returns the bounding box of a log strip whose top center is at `position` plus `offset`. */
export function boxAt(position: Point, offset: Point, width: number): Box {
  const [x, y] = [position.x + offset.x, position.y + offset.y];
  return { left: x - width / 2, top: y, right: x + width / 2, bottom: y + stripHeight };
}

/** Whether `a` lies entirely within `b`. */
function isInside(a: Box, b: Box): boolean {
  return a.left >= b.left && a.right <= b.right && a.top >= b.top && a.bottom <= b.bottom;
}

/** Whether `a` and `b` overlap or are less than 3 pixels apart. */
export function overlaps(a: Box, b: Box): boolean {
  const gap = 3;
  return a.left < b.right + gap && b.left < a.right + gap && a.top < b.bottom + gap && b.top < a.bottom + gap;
}

/** Whether `box` overlaps the member centered at `member`, or the space above it for a leader's crown. */
export function coversMember(box: Box, member: Point, radius: number): boolean {
  const x = Math.max(box.left, Math.min(member.x, box.right));
  const y = Math.max(box.top, Math.min(member.y, box.bottom));
  if (Math.hypot(x - member.x, y - member.y) < radius + 4) return true;
  const crown = { left: member.x - 12, right: member.x + 12, top: member.y - radius - 11, bottom: member.y };
  return overlaps({ ...box, top: box.top + 2, bottom: box.bottom - 3 }, crown);
}

/** Returns the length of the part of the segment from `a` to `b` that lies inside `box`. */
function lengthWithin(a: Point, b: Point, box: Box): number {
  let [from, to] = [0, 1];
  const sides = [
    [a.x, b.x - a.x, box.left, box.right],
    [a.y, b.y - a.y, box.top, box.bottom],
  ] as const;
  for (const [start, delta, low, high] of sides) {
    if (Math.abs(delta) < 1e-9) {
      if (start < low || start > high) return 0;
      continue;
    }
    const [s, e] = [(low - start) / delta, (high - start) / delta];
    from = Math.max(from, Math.min(s, e));
    to = Math.min(to, Math.max(s, e));
  }
  return Math.max(0, to - from) * Math.hypot(b.x - a.x, b.y - a.y);
}
