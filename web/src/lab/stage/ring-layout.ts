import { centroid, type Point, type Ring } from "../../shared/geometry";
import { type Box, placeStrips } from "./log-strip-layout";

/** The diagram width, in pixels, below which clients and log entries get less room. */
const narrowWidth = 600;

/** The diagram width, in pixels, from which more log entries are shown per member. */
const wideWidth = 900;

/** The pixels reserved for clients on each side of the diagram, unless it is narrow. */
const wideClientMargin = 88;

/** The pixels reserved for clients on each side of a diagram narrower than narrowWidth. */
const narrowClientMargin = 50;

/** The largest radius of a member's circle, in pixels. */
const maxRadius = 58;

/** The member radius, in pixels, that the layout tries even in a small diagram before shrinking it. */
const defaultRadius = 36;

/** The smallest radius of a member's circle, in pixels, at which its name is still readable. */
const minRadius = 14;

/**
 * The maximum width-to-height ratios to try for the ellipse on which members are placed. The larger ratios
 * suit wide, short diagrams.
 */
const aspectLimits = [2.2, 3.2, 5, 8] as const;

/** The maximum height-to-width ratio of the ellipse on which the members are placed. */
const maxHeightRatio = 2.4;

/** The width, in pixels, of one log entry drawn next to a member. */
const entryWidth = 18;

/** When scoring layouts, one more visible log entry is worth this many pixels of member radius. */
const entryWeight = 3;

/** The size, in pixels, above which the lab's main diagram is magnified. */
const baseSize = { width: 820, height: 520 };

/** Returns the zoom factor, at least 1, for a main diagram of `width` by `height` pixels. */
export function stageScale(width: number, height: number): number {
  return Math.max(1, Math.min(width / baseSize.width, height / baseSize.height));
}

/**
 * A candidate layout: the member radius in pixels, the ellipse's maximum width-to-height ratio, and the
 * number of log entries shown per member.
 */
interface LayoutParams {
  radius: number;
  aspect: number;
  entries: number;
}

/**
 * Places the members `ids` on an ellipse that fills `width` by `height` pixels. Members and their rows of
 * log entries are made as large as possible without overlaps.
 */
export function layOutRing(ids: number[], width: number, height: number): Ring {
  let layout: Ring | null = null;
  for (const params of candidateParams(ids.length, width, height)) {
    layout = tryLayout(ids, width, height, params);
    if (layout) return layout;
  }
  return uncheckedLayout(ids, width, height, { radius: minRadius, aspect: aspectLimits[0], entries: 0 });
}

/** Returns the layouts to try for `count` members in `width` by `height` pixels, best first. */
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
  // Favour ellipses shaped like the usable area: the diagram minus margins for members, logs and clients.
  const flat = (width - 250) / Math.max(1, height - 140);
  const score = (p: LayoutParams) => p.radius + entryWeight * p.entries - Math.abs(p.aspect - flat) / 10;
  return list.sort((a, b) => score(b) - score(a));
}

/**
 * Places the members `ids` on an ellipse in `width` by `height` pixels, according to `params`. Returns null
 * if members or their log entries would overlap or not fit.
 */
function tryLayout(ids: number[], width: number, height: number, params: LayoutParams): Ring | null {
  const layout = uncheckedLayout(ids, width, height, params);
  const { positions, radius, stripWidth } = layout;
  const minDistance = 2 * radius + Math.max(6, radius * 0.35);
  for (const [i, a] of positions.entries()) {
    if (a.y - radius < 2 || a.y + radius > height - 2) return null;
    if (positions.slice(i + 1).some((b) => distance(a, b) < minDistance)) return null;
  }
  if (stripWidth === 0) return layout;
  // Keep log entries out of the side margins, which hold client boxes of up to about 58 pixels.
  const side = Math.min(clientMargin(width) - 6, 58);
  const inside: Box = { left: side, top: 2, right: width - side, bottom: height - 2 };
  const strips = placeStrips(positions, radius, stripWidth, inside);
  return strips && { ...layout, stripOffsets: strips };
}

/** Places the members `ids` on an ellipse according to `params`, without checking for overlaps. */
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

/**
 * Returns `count` points on an ellipse, scaled to fill `width` by `height` pixels, but with a
 * width-to-height ratio of at most `aspect`.
 */
function fitEllipse(count: number, width: number, height: number, aspect: number): Point[] {
  let [rx, ry] = [width / 2, height / 2];
  let points = ellipsePoints(count, rx, ry);
  // With few points, their bounding box is smaller than the ellipse. Enlarge the ellipse iteratively, so
  // that the points fill the available area.
  for (let i = 0; i < 4; i++) {
    const box = bounds(points);
    if (box.width > 0) rx *= width / box.width;
    if (box.height > 0) ry *= height / box.height;
    [rx, ry] = [Math.min(rx, aspect * ry), Math.min(ry, maxHeightRatio * rx)];
    points = ellipsePoints(count, rx, ry);
  }
  return points;
}

/** Returns `count` points at equal arc lengths on the ellipse with radii `rx` and `ry` around the origin. */
function ellipsePoints(count: number, rx: number, ry: number): Point[] {
  // Start at the top of the ellipse. With only two members, start at the left, so that they sit side by
  // side.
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

/** Returns the Euclidean distance between `a` and `b`, or 0 if either is undefined. */
function distance(a: Point | undefined, b: Point | undefined): number {
  return a && b ? Math.hypot(a.x - b.x, a.y - b.y) : 0;
}

/** Returns the pixels reserved for clients on each side of a diagram `width` pixels wide. */
export function clientMargin(width: number): number {
  return width < narrowWidth ? narrowClientMargin : wideClientMargin;
}

/** Returns the center (x, y) and the size of the bounding box of `points`. */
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
