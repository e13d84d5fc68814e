import { centroid, type Point, type Ring } from "../../shared/geometry";
import { type Box, placeStrips } from "./log-strip-layout";

/** Below the first width, clients and logs get less room. Above the second, logs get more. In pixels. */
const narrowWidth = 600;
const wideWidth = 900;

/** The width that is reserved for clients at each side. */
const wideClientMargin = 88;
const narrowClientMargin = 50;

/** The radius of members. In the smallest one, a name is still readable. */
const maxRadius = 58;
const defaultRadius = 36;
const minRadius = 14;

/** The maximum ratio of an ellipse's width to its height. A flat stage needs a flat ellipse. */
const aspectLimits = [2.2, 3.2, 5, 8] as const;
const maxHeightRatio = 2.4;

/** The width of one entry in a log strip. */
const entryWidth = 18;

/** When scoring layouts, one more visible log entry is worth this many pixels of member radius. */
const entryWeight = 3;

/** The stage is magnified once it exceeds this size, in pixels. */
const baseSize = { width: 820, height: 520 };

/** Returns the magnification of the stage, so that glyphs and text grow along with the distances. */
export function stageScale(width: number, height: number): number {
  return Math.max(1, Math.min(width / baseSize.width, height / baseSize.height));
}

interface LayoutParams {
  radius: number;
  aspect: number;
  entries: number;
}

/**
 * Places the members on an ellipse that fills a stage of the given size, the
 * first one at the top. It makes them and their log strips as large as possible
 * without overlaps.
 */
export function layOutRing(ids: number[], width: number, height: number): Ring {
  let layout: Ring | null = null;
  for (const params of candidateParams(ids.length, width, height)) {
    layout = tryLayout(ids, width, height, params);
    if (layout) return layout;
  }
  return uncheckedLayout(ids, width, height, { radius: minRadius, aspect: aspectLimits[0], entries: 0 });
}

/** Returns all candidate layout parameters, best first. */
function candidateParams(count: number, width: number, height: number): LayoutParams[] {
  const room = Math.min(width, height) / (count <= 5 ? 10.5 : 8 + count / 2);
  const top = Math.max(defaultRadius, Math.min(maxRadius, room));
  const few = count <= 5;
  const maxEntries = width < narrowWidth ? (few ? 6 : 3) : width < wideWidth ? (few ? 6 : 4) : few ? 9 : 6;
  const list: LayoutParams[] = [];
  for (let radius = top; radius >= minRadius; radius -= 2) {
    for (const aspect of aspectLimits) {
      for (let entries = maxEntries; entries >= 0; entries--) {
        if (entries !== 1) list.push({ radius, aspect, entries });
      }
    }
  }
  // A flat stage has room for a flat ellipse, with longer links. The rest is for members, strips and clients.
  const flat = (width - 250) / Math.max(1, height - 140);
  const score = (p: LayoutParams) => p.radius + entryWeight * p.entries - Math.abs(p.aspect - flat) / 10;
  return list.sort((a, b) => score(b) - score(a));
}

/** Returns the layout for the given parameters, or null if something would overlap. */
function tryLayout(ids: number[], width: number, height: number, params: LayoutParams): Ring | null {
  const layout = uncheckedLayout(ids, width, height, params);
  const { positions, radius, stripWidth } = layout;
  const minDistance = 2 * radius + Math.max(6, radius * 0.35);
  for (const [i, a] of positions.entries()) {
    if (a.y - radius < 2 || a.y + radius > height - 2) return null;
    if (positions.slice(i + 1).some((b) => distance(a, b) < minDistance)) return null;
  }
  if (stripWidth === 0) return layout;
  // No client is wider than this.
  const side = Math.min(clientMargin(width) - 6, 58);
  const inside: Box = { left: side, top: 2, right: width - side, bottom: height - 2 };
  const strips = placeStrips(positions, radius, stripWidth, inside);
  return strips && { ...layout, stripOffsets: strips };
}

function uncheckedLayout(ids: number[], width: number, height: number, params: LayoutParams): Ring {
  const { radius, entries } = params;
  const above = entries > 0 ? 37 : 16;
  const below = entries > 0 ? 32 : 6;
  const free = {
    x: Math.max(1, width - 2 * (radius + clientMargin(width))),
    y: Math.max(1, height - 2 * radius - above - below),
  };
  const points = fitEllipse(ids.length, free.x, free.y, params.aspect);
  const box = bounds(points);
  const origin = { x: width / 2 - box.x, y: (height + above - below) / 2 - box.y };
  const positions = points.map((p) => ({ x: origin.x + p.x, y: origin.y + p.y }));
  const strips = positions.map(() => ({ x: 0, y: -(radius + 30) }));
  return {
    width,
    height,
    radius,
    ids,
    positions,
    center: centroid(positions),
    stripOffsets: strips,
    stripWidth: entries * entryWidth,
  };
}

/** Points on an ellipse that fill a rectangle of the given size. */
function fitEllipse(count: number, width: number, height: number, aspect: number): Point[] {
  let [rx, ry] = [width / 2, height / 2];
  let points = ellipsePoints(count, rx, ry);
  // A few points don't reach all sides of the rectangle, so the ellipse grows until they do.
  for (let i = 0; i < 4; i++) {
    const box = bounds(points);
    if (box.width > 0) rx *= width / box.width;
    if (box.height > 0) ry *= height / box.height;
    [rx, ry] = [Math.min(rx, aspect * ry), Math.min(ry, maxHeightRatio * rx)];
    points = ellipsePoints(count, rx, ry);
  }
  return points;
}

/** Points on an ellipse around the origin, with equal distances along it. */
function ellipsePoints(count: number, rx: number, ry: number): Point[] {
  // Two members are side by side. Otherwise the first one is at the top.
  const start = count === 2 ? -Math.PI : -Math.PI / 2;
  const steps = 360;
  const samples = Array.from({ length: steps + 1 }, (_, i) => {
    const angle = start + (i * 2 * Math.PI) / steps;
    return { x: rx * Math.cos(angle), y: ry * Math.sin(angle) };
  });
  const arcLengths = [0];
  for (let i = 1; i <= steps; i++)
    arcLengths.push((arcLengths[i - 1] ?? 0) + distance(samples[i - 1], samples[i]));
  const perimeter = arcLengths[steps] ?? 0;
  return Array.from({ length: count }, (_, i) => {
    const at = arcLengths.findIndex((length) => length >= (perimeter * i) / count - 1e-9);
    return samples[at] ?? { x: 0, y: 0 };
  });
}

function distance(a: Point | undefined, b: Point | undefined): number {
  return a && b ? Math.hypot(a.x - b.x, a.y - b.y) : 0;
}

/** The width that is reserved for clients at each side. */
export function clientMargin(width: number): number {
  return width < narrowWidth ? narrowClientMargin : wideClientMargin;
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
