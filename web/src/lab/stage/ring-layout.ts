import { mean, type Point, type Ring } from "../../shared/geometry";
import { type Box, placeStrips } from "./log-strip-layout";

/** Below the first width, clients and logs get less room. Above the second, logs get more. In pixels. */
const narrow = 600;
const wide = 900;

/** The width that is reserved for clients at each side. */
const wideBeside = 88;
const narrowBeside = 50;

/** The radius of members. In the smallest one, a name is still readable. */
const largest = 58;
const usual = 36;
const smallest = 14;

/** The maximum ratio of an ellipse's width to its height. A flat stage needs a flat ellipse. */
const widest = [2.2, 3.2, 5, 8] as const;
const highest = 2.4;

/** The width of one entry in a log strip. */
const entryWidth = 18;

/** One more entry in the strips is as valuable as this many pixels of radius. */
const entryWorth = 3;

/** The stage is magnified once it exceeds this size, in pixels. */
const small = { width: 820, height: 520 };

/** Returns the magnification of the stage, so that glyphs and text grow along with the distances. */
export function enlarged(width: number, height: number): number {
  return Math.max(1, Math.min(width / small.width, height / small.height));
}

interface Plan {
  radius: number;
  aspect: number;
  entries: number;
}

/**
 * Places the members on an ellipse that fills a stage of the given size, the
 * first one at the top. It makes them and their log strips as large as possible
 * without overlaps.
 */
export function ring(ids: number[], width: number, height: number): Ring {
  let made: Ring | null = null;
  for (const plan of plans(ids.length, width, height)) {
    made = tried(ids, width, height, plan);
    if (made) return made;
  }
  return loose(ids, width, height, { radius: smallest, aspect: widest[0], entries: 0 });
}

/** Returns all candidate layout parameters, best first. */
function plans(count: number, width: number, height: number): Plan[] {
  const room = Math.min(width, height) / (count <= 5 ? 10.5 : 8 + count / 2);
  const top = Math.max(usual, Math.min(largest, room));
  const few = count <= 5;
  const most = width < narrow ? (few ? 6 : 3) : width < wide ? (few ? 6 : 4) : few ? 9 : 6;
  const list: Plan[] = [];
  for (let radius = top; radius >= smallest; radius -= 2) {
    for (const aspect of widest) {
      for (let entries = most; entries >= 0; entries--) {
        if (entries !== 1) list.push({ radius, aspect, entries });
      }
    }
  }
  // A flat stage has room for a flat ellipse, with longer links. The rest is for members, strips and clients.
  const flat = (width - 250) / Math.max(1, height - 140);
  const worth = (p: Plan) => p.radius + entryWorth * p.entries - Math.abs(p.aspect - flat) / 10;
  return list.sort((a, b) => worth(b) - worth(a));
}

/** Returns the layout for the given parameters, or null if something would overlap. */
function tried(ids: number[], width: number, height: number, plan: Plan): Ring | null {
  const made = loose(ids, width, height, plan);
  const { spots, radius, stripWidth } = made;
  const apart = 2 * radius + Math.max(6, radius * 0.35);
  for (const [i, a] of spots.entries()) {
    if (a.y - radius < 2 || a.y + radius > height - 2) return null;
    if (spots.slice(i + 1).some((b) => distance(a, b) < apart)) return null;
  }
  if (stripWidth === 0) return made;
  // No client is wider than this.
  const side = Math.min(besideOf(width) - 6, 58);
  const inside: Box = { left: side, top: 2, right: width - side, bottom: height - 2 };
  const strips = placeStrips(spots, radius, stripWidth, inside);
  return strips && { ...made, strips };
}

function loose(ids: number[], width: number, height: number, plan: Plan): Ring {
  const { radius, entries } = plan;
  const above = entries > 0 ? 37 : 16;
  const below = entries > 0 ? 32 : 6;
  const free = {
    x: Math.max(1, width - 2 * (radius + besideOf(width))),
    y: Math.max(1, height - 2 * radius - above - below),
  };
  const points = ellipse(ids.length, free.x, free.y, plan.aspect);
  const box = bounds(points);
  const origin = { x: width / 2 - box.x, y: (height + above - below) / 2 - box.y };
  const spots = points.map((p) => ({ x: origin.x + p.x, y: origin.y + p.y }));
  const strips = spots.map(() => ({ x: 0, y: -(radius + 30) }));
  return { width, height, radius, ids, spots, center: mean(spots), strips, stripWidth: entries * entryWidth };
}

/** Points on an ellipse that fill a rectangle of the given size. */
function ellipse(count: number, width: number, height: number, aspect: number): Point[] {
  let [rx, ry] = [width / 2, height / 2];
  let points = around(count, rx, ry);
  // A few points don't reach all sides of the rectangle, so the ellipse grows until they do.
  for (let i = 0; i < 4; i++) {
    const box = bounds(points);
    if (box.width > 0) rx *= width / box.width;
    if (box.height > 0) ry *= height / box.height;
    [rx, ry] = [Math.min(rx, aspect * ry), Math.min(ry, highest * rx)];
    points = around(count, rx, ry);
  }
  return points;
}

/** Points on an ellipse around the origin, with equal distances along it. */
function around(count: number, rx: number, ry: number): Point[] {
  // Two members are side by side. Otherwise the first one is at the top.
  const start = count === 2 ? -Math.PI : -Math.PI / 2;
  const steps = 360;
  const fine = Array.from({ length: steps + 1 }, (_, i) => {
    const angle = start + (i * 2 * Math.PI) / steps;
    return { x: rx * Math.cos(angle), y: ry * Math.sin(angle) };
  });
  const way = [0];
  for (let i = 1; i <= steps; i++) way.push((way[i - 1] ?? 0) + distance(fine[i - 1], fine[i]));
  const whole = way[steps] ?? 0;
  return Array.from({ length: count }, (_, i) => {
    const at = way.findIndex((length) => length >= (whole * i) / count - 1e-9);
    return fine[at] ?? { x: 0, y: 0 };
  });
}

function distance(a: Point | undefined, b: Point | undefined): number {
  return a && b ? Math.hypot(a.x - b.x, a.y - b.y) : 0;
}

/** The width that is reserved for clients at each side. */
export function besideOf(width: number): number {
  return width < narrow ? narrowBeside : wideBeside;
}

function bounds(points: Point[]): { x: number; y: number; width: number; height: number } {
  const xs = points.map((p) => p.x);
  const ys = points.map((p) => p.y);
  const [left, right] = [Math.min(...xs), Math.max(...xs)];
  const [top, bottom] = [Math.min(...ys), Math.max(...ys)];
  const flat = (size: number) => (size < 1e-9 ? 0 : size);
  return {
    x: (left + right) / 2,
    y: (top + bottom) / 2,
    width: flat(right - left),
    height: flat(bottom - top),
  };
}
