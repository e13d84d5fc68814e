import type { Point } from "../geometry";

/** Where everything stands in a figure of a cluster, in pixels of its box. */
export interface Layout {
  width: number;
  height: number;
  /** Whether there is room only for what matters most, as on a phone. */
  small: boolean;
  /** How much larger than usual everything is, on a large screen. */
  scale: number;
  /** The outer radius of a member. */
  radius: number;
  /** The members, the first on top, clockwise. */
  members: Point[];
  /** The clients, from top to bottom. */
  clients: Point[];
  /** Whether the members stand side by side. */
  row?: boolean;
  /** Whether each member's log stands below it. */
  logs?: boolean;
}

/** The height for which the sizes are chosen, in pixels. */
const usual = 580;

/** Lays out a cluster and its two clients anew for a box. Texts get larger on large screens, but never smaller. */
export function layOut(width: number, height: number, count: number): Layout {
  const small = width < 520;
  const scale = Math.max(1, Math.min(height / usual, width / 780));
  const radius = Math.min(small ? 41 : 66 * scale, height / 8.6);
  const [left, right] = small ? [12, 44] : [30, 84 * scale];
  const [top, bottom] = small ? [18, 22] : [26 * scale, 30 * scale];
  const members = ring(count, {
    left: left + radius,
    right: width - radius - right,
    top: top + radius,
    bottom: height - radius - bottom,
  });
  const clients = small
    ? [
        { x: width - 36, y: radius + 12 },
        { x: width - 36, y: height - radius - bottom },
      ]
    : [
        { x: width - 200 * scale, y: radius + 6 },
        { x: width - 84 * scale, y: height - radius - bottom },
      ];
  return { width, height, small, scale, radius, members, clients };
}

/** Lays out members side by side, without clients. */
export function inRow(width: number, height: number, count: number): Layout {
  const radius = Math.min(66, height / 2 - 28, (width / count) * 0.42);
  const at = (i: number) => ({ x: (width * (i + 0.5)) / count, y: height / 2 + 6 });
  const members = Array.from({ length: count }, (_, i) => at(i));
  return { width, height, small: width < 520, scale: 1, radius, members, clients: [], row: true };
}

interface Box {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

/** Places on a ring that fills a box, the first on top, clockwise. */
export function ring(count: number, box: Box): Point[] {
  const round = Array.from({ length: count }, (_, i) => {
    const angle = (i * 2 * Math.PI) / count;
    return { x: Math.sin(angle), y: -Math.cos(angle) };
  });
  const spread = (all: number[], from: number, to: number) => {
    const [low, high] = [Math.min(...all), Math.max(...all)];
    return (v: number) => from + ((v - low) / (high - low || 1)) * (to - from);
  };
  const x = spread(
    round.map((p) => p.x),
    box.left,
    box.right,
  );
  const y = spread(
    round.map((p) => p.y),
    box.top,
    box.bottom,
  );
  return round.map((p) => ({ x: x(p.x), y: y(p.y) }));
}

/** The place of something that has gone a part of its way between two points, without what covers the ends. */
export function between(a: Point, b: Point, part: number, from: number, to: number): Point {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const gone = (from + (length - from - to) * part) / length;
  return { x: a.x + (b.x - a.x) * gone, y: a.y + (b.y - a.y) * gone };
}
