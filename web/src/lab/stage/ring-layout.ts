import { type FigureLayout, memberPoints, memberPosition } from "../../shared/figure/layout";
import { centroid, type Point } from "../../shared/geometry";

/** The layout of the lab's cluster. Removed members leave holes in `members`. */
export interface Ring extends FigureLayout {
  /** The IDs of the members that are drawn. */
  ids: number[];
  /** The same IDs, clockwise from the top. */
  clockwise: number[];
  center: Point;
}

/** The smallest radius of a member, in pixels, at which its name is still readable. */
const minRadius = 18;

/**
 * Places the members `ids` in `width` by `height` pixels, as large as possible. The clients
 * stand in a column on the right or, if the figure is narrow, in a row below.
 */
export function layOutRing(ids: number[], clientCount: number, width: number, height: number): Ring {
  const compact = width < 520;
  const scale = Math.max(1, Math.min(width / 880, height / 480));
  const right = width - (compact ? 4 : Math.min(width * 0.29, 230 * scale));
  const bottom = height - (compact ? 72 : 20 * scale);

  const pointsAt = (radius: number): Point[] => {
    const left = radius + (compact ? 8 : 40);
    const box = { left, right: right - radius, top: radius + 20 * scale, bottom: bottom - radius };
    return memberPoints(ids.length, box);
  };
  let radius = Math.max(minRadius, Math.floor(Math.min(58 * scale, bottom / 6.6, right / 10)));
  while (radius > minRadius && minDistance(pointsAt(radius)) < 2.8 * radius) radius--;

  const points = pointsAt(radius);
  const members: Point[] = [];
  for (const [i, point] of points.entries()) members[(ids[i] ?? 0) - 1] = point;

  const center = centroid(points);
  const angleOf = (id: number) => {
    const { x, y } = memberPosition({ members }, id);
    // Rounding must not move the top member to the end of the circle.
    return (Math.atan2(x - center.x, center.y - y) + 2.01 * Math.PI) % (2 * Math.PI);
  };

  const clientPitch = compact
    ? width / Math.max(1, clientCount)
    : Math.min(76 * scale, height / (clientCount + 1));
  const card = { width: (width - right) * 0.74, height: Math.min(48 * scale, clientPitch * 0.85) };
  const clients = Array.from({ length: clientCount }, (_, i) =>
    compact
      ? { x: (i + 0.5) * clientPitch, y: height - 24, width: Math.min(160, clientPitch * 0.94), height: 42 }
      : { x: width - 2 - card.width / 2, y: height / 2 + (i - (clientCount - 1) / 2) * clientPitch, ...card },
  );
  return {
    width,
    height,
    compact,
    scale,
    radius,
    members,
    clients,
    ids,
    clockwise: ids.toSorted((a, b) => angleOf(a) - angleOf(b)),
    center,
  };
}

function minDistance(points: Point[]): number {
  return Math.min(
    ...points.flatMap((a, i) => points.slice(i + 1).map((b) => Math.hypot(a.x - b.x, a.y - b.y))),
  );
}

/** Returns the ID of the member drawn at `point`, or 0 if there is none. */
export function memberAt({ members, radius }: Ring, point: Point): number {
  return members.findIndex((m) => m && Math.hypot(m.x - point.x, m.y - point.y) <= radius + 6) + 1;
}
