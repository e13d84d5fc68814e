import type { BlockedLink } from "../../engine/display";
import { memberPosition } from "../../shared/figure/layout";
import type { Curve } from "../../shared/figure/routes";
import { centroid, type Point } from "../../shared/geometry";
import type { Ring } from "./ring-layout";

/** Two member IDs, a < b, and the directions in which a network partition blocks their link. */
export interface BlockedPair {
  a: number;
  b: number;
  /** Whether both directions are blocked, or only a to b, or only b to a. */
  direction: "both" | "ab" | "ba";
}

/** Merges the directed `blockedLinks` into one entry per pair of members, sorted by member IDs. */
export function blockedPairs(blockedLinks: BlockedLink[]): BlockedPair[] {
  const links = new Map<string, BlockedPair>();
  for (const blocked of blockedLinks) {
    const a = Math.min(blocked.from, blocked.to);
    const b = Math.max(blocked.from, blocked.to);
    const direction = blocked.from === a ? "ab" : "ba";
    const key = `${a} ${b}`;
    const known = links.get(key);
    links.set(key, { a, b, direction: known && known.direction !== direction ? "both" : direction });
  }
  return [...links.values()].sort((x, y) => x.a - y.a || x.b - y.b);
}

/**
 * Returns the member IDs on each side of the network partition that blocks `links`, largest side last.
 * Returns null if there is no partition, or if it is partial or one-way.
 */
export function partitionSides(members: number[], links: BlockedPair[]): number[][] | null {
  if (links.length === 0 || links.some((l) => l.direction !== "both")) return null;
  const blocked = new Set(links.map((l) => `${l.a} ${l.b}`));
  const isBlocked = (a: number, b: number) => blocked.has(`${Math.min(a, b)} ${Math.max(a, b)}`);
  const found = connectedComponents(members, isBlocked);
  const clean = found.every((group) => group.every((a) => group.every((b) => a === b || !isBlocked(a, b))));
  return found.length > 1 && clean ? found.sort((x, y) => x.length - y.length) : null;
}

/** Groups the IDs in `members` into sets that can reach each other, directly or indirectly. */
function connectedComponents(members: number[], isBlocked: (a: number, b: number) => boolean): number[][] {
  const unvisited = new Set(members);
  const found: number[][] = [];
  for (const start of members) {
    if (!unvisited.delete(start)) continue;
    const group = [start];
    for (const a of group) {
      for (const b of [...unvisited]) {
        if (!isBlocked(a, b)) {
          unvisited.delete(b);
          group.push(b);
        }
      }
    }
    found.push(group.sort((x, y) => x - y));
  }
  return found;
}

/** Describes a partition: "S1 | S2 S3", or the number of blocked links if it is partial. */
export function partitionLabel(
  sides: number[][] | null,
  links: BlockedPair[],
  name: (member: number) => string,
): string {
  if (sides) return sides.map((group, i) => groupLabel(group, i > 0, name)).join(" | ");
  const one = links[0];
  if (links.length === 1 && one) {
    const arrow = { both: "|", ab: "→", ba: "←" }[one.direction];
    return `${name(one.a)} ${arrow} ${name(one.b)}`;
  }
  return `${links.length} links`;
}

/** Lists the members on one side of a partition. With `shorten`, more than four become "N others". */
function groupLabel(group: number[], shorten: boolean, name: (member: number) => string): string {
  return shorten && group.length > 4 ? `${group.length} others` : group.map(name).join(" ");
}

/**
 * Returns the curve that separates the members in `group` from the rest, or null if they are not adjacent in
 * the diagram.
 */
export function partitionBoundary(r: Ring, group: number[]): Curve | null {
  const inside = new Set(group);
  const start = group.filter((m) => !inside.has(neighbour(r, m, -1)));
  const end = group.filter((m) => !inside.has(neighbour(r, m, 1)));
  const [first, last] = [start[0], end[0]];
  if (start.length !== 1 || first === undefined || last === undefined) return null;
  const others = r.ids.filter((m) => !inside.has(m));
  const from = pointOutside(r, neighbour(r, first, -1), first);
  const to = pointOutside(r, last, neighbour(r, last, 1));
  const through = dividingPoint(r, group, others);
  return [from, { x: 2 * through.x - (from.x + to.x) / 2, y: 2 * through.y - (from.y + to.y) / 2 }, to];
}

/** Returns the ID of the member drawn next to `member`, clockwise (1) or counterclockwise (-1). */
function neighbour(r: Ring, member: number, step: 1 | -1): number {
  const count = r.clockwise.length;
  return r.clockwise[(r.clockwise.indexOf(member) + step + count) % count] ?? member;
}

/**
 * Returns an endpoint for a partition boundary: outside the ring, between the adjacent members `a` and `b`.
 */
function pointOutside(r: Ring, a: number, b: number): Point {
  const m = centroid([memberPosition(r, a), memberPosition(r, b)]);
  const away = { x: m.x - r.center.x, y: m.y - r.center.y };
  const length = Math.hypot(away.x, away.y);
  if (length < 1) return perpendicularPoint(r, a, b, m);
  const reach = 1 + (r.radius * 1.1) / length;
  const inside = (value: number, max: number) => Math.max(14, Math.min(value, max - 14));
  return {
    x: inside(r.center.x + away.x * reach, r.width),
    y: inside(r.center.y + away.y * reach, r.height),
  };
}

/**
 * Returns an endpoint for the partition boundary of a two-member cluster, on the perpendicular bisector of
 * members `a` and `b`.
 */
function perpendicularPoint(r: Ring, a: number, b: number, middle: Point): Point {
  const [p, q] = [memberPosition(r, a), memberPosition(r, b)];
  const length = Math.hypot(q.x - p.x, q.y - p.y) || 1;
  const reach = (2 * r.radius) / length;
  return { x: middle.x + (q.y - p.y) * reach, y: middle.y - (q.x - p.x) * reach };
}

/**
 * Returns the point through which the partition boundary between `group` and `others` passes, just clear of
 * `group`.
 */
function dividingPoint(r: Ring, group: number[], others: number[]): Point {
  const g = centroid(group.map((m) => memberPosition(r, m)));
  const o = centroid(others.map((m) => memberPosition(r, m)));
  const length = Math.hypot(o.x - g.x, o.y - g.y) || 1;
  const u = { x: (o.x - g.x) / length, y: (o.y - g.y) / length };
  const reach = (m: number) => (memberPosition(r, m).x - g.x) * u.x + (memberPosition(r, m).y - g.y) * u.y;
  const near = Math.max(...group.map(reach));
  const far = Math.min(...others.map(reach));
  if (r.ids.length === 2) return r.center;
  const t = Math.max(near + r.radius + 14, Math.min((near + far) / 2, near + r.radius + 40));
  return { x: g.x + u.x * t, y: g.y + u.y * t };
}
