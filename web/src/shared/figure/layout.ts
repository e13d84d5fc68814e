import type { Point } from "../geometry";

/** The positions and sizes in a cluster figure, in pixels. */
export interface FigureLayout {
  width: number;
  height: number;
  /** Whether to use the compact layout for phones. */
  compact: boolean;
  /** The magnification on large screens, at least 1. */
  scale: number;
  /** The outer radius of the circle that represents a member, in pixels. */
  radius: number;
  /** The centers of the members, indexed by ID - 1. On a ring they run clockwise from the top. */
  members: Point[];
  /** The centers of the clients' boxes. */
  clients: Point[];
  /** Whether each member's log is drawn below it. */
  logs?: boolean;
}

/** A quadratic Bézier curve. */
export type Curve = [from: Point, bend: Point, to: Point];

/** Returns the center of the member with ID `id`. */
export function memberPosition(layout: Pick<FigureLayout, "members">, id: number): Point {
  return layout.members[id - 1] ?? { x: 0, y: 0 };
}

/** The figure height, in pixels, above which members and text are magnified. */
const baseHeight = 580;

/** Lays out a ring of `count` members and two clients in `width` by `height` pixels. */
export function layOutFigure(width: number, height: number, count: number): FigureLayout {
  const compact = width < 520;
  const scale = Math.max(1, Math.min(height / baseHeight, width / 780));
  const radius = Math.min(compact ? 41 : 66 * scale, height / 8.6);
  const [left, right] = compact ? [12, 44] : [30, 84 * scale];
  const [top, bottom] = compact ? [18, 22] : [26 * scale, 30 * scale];
  const members = ringPoints(count, {
    left: left + radius,
    right: width - radius - right,
    top: top + radius,
    bottom: height - radius - bottom,
  });
  const clients = compact
    ? [
        { x: width - 36, y: radius + 12 },
        { x: width - 36, y: height - radius - bottom },
      ]
    : [
        { x: width - 200 * scale, y: radius + 6 },
        { x: width - 84 * scale, y: height - radius - bottom },
      ];
  return { width, height, compact, scale, radius, members, clients };
}

/** A rectangle, given by the coordinates of its edges. */
interface Box {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

/** Returns `count` points on an ellipse, clockwise from the top, stretched to fill `box`. */
export function ringPoints(count: number, box: Box): Point[] {
  const unitCircle = Array.from({ length: count }, (_, i) => {
    const angle = (i * 2 * Math.PI) / count;
    return { x: Math.sin(angle), y: -Math.cos(angle) };
  });
  const spread = (all: number[], from: number, to: number) => {
    const [low, high] = [Math.min(...all), Math.max(...all)];
    return (v: number) => from + ((v - low) / (high - low || 1)) * (to - from);
  };
  const x = spread(
    unitCircle.map((p) => p.x),
    box.left,
    box.right,
  );
  const y = spread(
    unitCircle.map((p) => p.y),
    box.top,
    box.bottom,
  );
  return unitCircle.map((p) => ({ x: x(p.x), y: y(p.y) }));
}

/**
 * Returns the point at `fraction` (0 to 1) of the line from `a` to `b`, after trimming `startInset` and
 * `endInset` pixels off the line's ends.
 */
export function pointBetween(
  a: Point,
  b: Point,
  fraction: number,
  startInset: number,
  endInset: number,
): Point {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const t = (startInset + (length - startInset - endInset) * fraction) / length;
  return { x: a.x + (b.x - a.x) * t, y: a.y + (b.y - a.y) * t };
}
