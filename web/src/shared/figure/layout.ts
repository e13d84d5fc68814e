import type { Point } from "../geometry";
import { circleAt, Router, type Shape } from "./routes";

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
  /** The centers of the members, indexed by ID - 1. */
  members: Point[];
  /** The clients' cards. */
  clients: Shape[];
}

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
  const [left, right] = compact ? [16, 16] : [57 * scale, 57 * scale];
  const [top, bottom] = compact ? [18, 22] : [26 * scale, 30 * scale];
  const members = memberPoints(count, {
    left: left + radius,
    right: width - radius - right,
    top: top + radius,
    bottom: height - radius - bottom,
  });
  const card = compact
    ? { width: Math.min(124, width * 0.34), height: 42 }
    : { width: 184 * scale, height: 53 * scale };
  const clients = [card.width / 2 + 2, width - card.width / 2 - 2].map((x) => ({
    x,
    y: card.height / 2 + 2,
    ...card,
  }));
  return { width, height, compact, scale, radius, members, clients };
}

/** A rectangle, given by the coordinates of its edges. */
interface Box {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

/** The members of a small cluster in reading order, as parts of the ring's width and height. */
// biome-ignore format: a line for each size
const places: Record<number, [number, number][]> = {
  1: [[0.5, 0.5]],
  2: [[0, 0.7], [1, 0.7]],
  3: [[0.5, 0], [0, 1], [1, 1]],
  4: [[0.5, 0], [0, 0.7], [1, 0.7], [0.5, 1]],
  5: [[0.5, 0], [0, 0.52], [1, 0.52], [0.24, 1], [0.76, 1]],
};

/** Returns the centers of `count` members in `box`. Every figure uses it, so that members keep their places. */
export function memberPoints(count: number, box: Box): Point[] {
  const points = places[count]?.map(([x, y]) => ({
    x: box.left + x * (box.right - box.left),
    y: box.top + y * (box.bottom - box.top),
  }));
  return points ?? ringPoints(count, box);
}

/** Returns `count` points on an ellipse, clockwise from the top, stretched to fill `box`. */
function ringPoints(count: number, box: Box): Point[] {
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

const routers = new WeakMap<FigureLayout, Router>();

/** Returns the router of a layout. Its shapes are called "S1" and so on, and "client 0" and so on. */
export function routerOf(layout: FigureLayout): Router {
  let router = routers.get(layout);
  if (!router) {
    const members = layout.members.flatMap((at, i) => [[`S${i + 1}`, circleAt(at, layout.radius)] as const]);
    const clients = layout.clients.map((box, i) => [`client ${i}`, box] as const);
    router = new Router(
      new Map<string, Shape>([...members, ...clients]),
      layout.width,
      layout.height,
      layout.radius / 8,
    );
    routers.set(layout, router);
  }
  return router;
}
