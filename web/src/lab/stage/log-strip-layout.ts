import type { Point } from "../../shared/geometry";

export interface Box {
  left: number;
  top: number;
  right: number;
  bottom: number;
}

/** The height of a log strip, and its distance from the member. */
const stripHeight = 18;
const aboveGap = 15;
const belowGap = 10;

/**
 * Finds a place for the log strip of each member: inside a box, without covering a
 * member or another strip, and where it covers as few links as possible. Null if
 * there is no such place.
 */
export function placeStrips(positions: Point[], radius: number, width: number, inside: Box): Point[] | null {
  const placed: Box[] = [];
  const found: Point[] = [];
  const middle = positions.reduce((sum, s) => sum + s.y, 1) / positions.length;
  for (const position of positions) {
    const free = candidateOffsets(radius, width).filter((o) => {
      const box = boxAt(position, o, width);
      return (
        isInside(box, inside) &&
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

/** Returns the candidate offsets of a strip: above, below or beside its member. */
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

/** The box of a strip at an offset from its member. */
export function boxAt(position: Point, offset: Point, width: number): Box {
  const [x, y] = [position.x + offset.x, position.y + offset.y];
  return { left: x - width / 2, top: y, right: x + width / 2, bottom: y + stripHeight };
}

function isInside(a: Box, b: Box): boolean {
  return a.left >= b.left && a.right <= b.right && a.top >= b.top && a.bottom <= b.bottom;
}

export function overlaps(a: Box, b: Box): boolean {
  const gap = 3;
  return a.left < b.right + gap && b.left < a.right + gap && a.top < b.bottom + gap && b.top < a.bottom + gap;
}

/** Whether a box covers a part of a member, or of its crown if it is the leader. */
export function coversMember(box: Box, member: Point, radius: number): boolean {
  const x = Math.max(box.left, Math.min(member.x, box.right));
  const y = Math.max(box.top, Math.min(member.y, box.bottom));
  if (Math.hypot(x - member.x, y - member.y) < radius + 4) return true;
  const crown = { left: member.x - 12, right: member.x + 12, top: member.y - radius - 11, bottom: member.y };
  return overlaps({ ...box, top: box.top + 2, bottom: box.bottom - 3 }, crown);
}

/** The length of the part of a line that is inside a box. */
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
