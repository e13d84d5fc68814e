import { type Layout, ring } from "../shared/figure/layout";
import type { Point } from "../shared/geometry";

/** A client in a lesson's figure. */
export interface Guest {
  name: string;
  /** The member beside which it is drawn. */
  member: number;
}

/** The height at which the scale is 1, in pixels. */
const usual = 740;

/**
 * Lays out a ring with room for a log below each member and for clients beside them. The client positions
 * are parallel to lessonClients.
 */
export function layOutLesson(
  width: number,
  height: number,
  count: number,
  guests: readonly Guest[],
  larger = 1,
): Layout {
  const small = width < 520 || height < 420;
  const scale = small ? 1 : larger * Math.max(1, Math.min(height / usual, width / 800));
  const radius = small ? Math.min(33, height / 9) : Math.min(60 * scale, (larger * height) / 12);
  const around = ring(count, { left: 0, right: 1, top: 0, bottom: 1 });
  const place = (g: Guest) => around[g.member - 1]?.x ?? 1;
  // A client is on the outer side of its member. Its response goes beside it on the right half, and below
  // it on the left.
  const isRight = (g: Guest) => place(g) > 0.49;
  const away = small ? 31 : 60 * scale;
  const need = (g: Guest) =>
    isRight(g)
      ? away + (small ? 31 : 118 * scale) - (1 - place(g)) * width * 0.6
      : away + (small ? 37 : 44 * scale) - place(g) * width * 0.6;
  const room = (right: boolean) => {
    const least = right ? (small ? 46 : 120 * scale) : small ? 12 : 28;
    return Math.max(least, ...guests.filter((g) => isRight(g) === right).map(need));
  };
  const members = ring(count, {
    left: radius + room(false),
    right: width - radius - room(true),
    top: radius + (small ? 16 : 26),
    bottom: height - radius - (small ? 34 : 46 * scale),
  });
  const clients = guests.map((guest, i): Point => {
    const at = members[guest.member - 1] ?? { x: width / 2, y: height / 2 };
    const before = guests.slice(0, i).filter((g) => g.member === guest.member).length;
    const step = (small ? 32 : 48 * scale) * (isRight(guest) ? 1 : 1.4) * (at.y > height / 2 ? -1 : 1);
    return { x: at.x + (radius + away) * (isRight(guest) ? 1 : -1), y: at.y + before * step };
  });
  return { width, height, small, scale, radius, members, clients, logs: true };
}
