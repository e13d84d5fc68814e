import type { Cluster } from "../../engine/play";
import { cardHeight } from "./client";
import { memberPoints } from "./layout";
import { circleAt, Router, type Shape } from "./routes";

/** Where the parts of a Scene stand. */
export interface SceneLayout {
  /** It has a shape for each member and client, and one called "S1 log" and so on for each log. */
  router: Router;
  fontSize: number;
  /** Whether the cards are large, and stand in the upper corners. Otherwise they form a row. */
  hasFaces: boolean;
  /** Whether the logs form a table. Otherwise each stands at its member. */
  hasTable: boolean;
}

/**
 * Lays a cluster out anew for a box, so that text is never scaled. Each card has room for `rows` requests, and is at
 * least `minRows` high.
 */
export function layOutScene(
  cluster: Cluster,
  rows: number,
  width: number,
  height: number,
  minRows = 0,
): SceneLayout {
  const { members, clients = [], indexes = [] } = cluster;
  const isSmall = width < 560 || height < 300;
  const fontSize = isSmall ? 12.5 : 15;
  const hasFaces = width >= 660 && height >= 420 && clients.length <= 2 && members.length <= 5;
  const hasTable = indexes.length > 0 && !(hasFaces && members.length === 3);
  const logHeight = indexes.length === 0 || hasTable ? 0 : 42;
  const shapes = new Map<string, Shape>();

  // The row of cards and the table take the two edges, and leave the rest to the members.
  const isRowBelow = !hasFaces && members.length <= 3;
  const card = {
    width: Math.min(214, width / Math.max(2, clients.length) - 6),
    height: cardHeight(Math.max(minRows, rows), fontSize, hasFaces),
  };
  const rowSpace = hasFaces || clients.length === 0 ? 0 : card.height + (isRowBelow ? 54 - 12 * rows : 8);
  const pitch = fontSize * (members.length > 3 ? 1.6 : 1.85);
  const tableSpace = hasTable ? pitch * members.length + 4 : 0;
  const top = (isRowBelow ? tableSpace : rowSpace) + (logHeight ? logHeight + 24 : 14);
  const bottom = height - (isRowBelow ? rowSpace : tableSpace) - logHeight - (logHeight ? 10 : 2);

  const room = Math.min(bottom - top, width * 0.7);
  const radius =
    members.length > 5
      ? Math.max(24, room / 12)
      : Math.min(76, Math.max(29, room / (members.length > 3 ? 8 : 6)));
  const left = hasFaces ? width * (members.length > 3 ? 0.18 : 0.245) : radius + width * 0.05;
  const ring = { left, right: width - left, top: top + radius, bottom: bottom - radius };
  const points = memberPoints(members.length, ring);

  for (const [i, at] of points.entries()) {
    const name = members[i]?.name ?? "";
    shapes.set(name, circleAt(at, radius));
    if (hasTable) {
      const y = (isRowBelow ? 0 : height - pitch * members.length) + pitch * (i + 0.5);
      const length = Math.min(width - 2, fontSize * (2 + 10 * indexes.length));
      shapes.set(`${name} log`, { x: width / 2, y, width: length, height: pitch - 3 });
    } else if (logHeight) {
      const y = i === 0 ? logHeight / 2 + 2 : height - logHeight / 2 - 2;
      shapes.set(`${name} log`, {
        x: at.x,
        y,
        width: Math.min(92 * indexes.length, width * 0.465),
        height: logHeight,
      });
    }
  }

  for (const [i, { name, requests = [] }] of clients.entries()) {
    const used = cardHeight(Math.max(minRows, Math.min(rows, requests.length)), fontSize, hasFaces);
    const x = 1 + card.width / 2 + (i * (width - 2 - card.width)) / Math.max(1, clients.length - 1);
    const y = isRowBelow ? height - 1 - used : logHeight ? logHeight + 14 : 1;
    shapes.set(name, { x, y: y + used / 2, width: card.width, height: used });
  }

  const router = new Router(shapes, width, height, isSmall ? 6 : members.length > 3 ? 9 : 14);
  return { router, fontSize, hasFaces, hasTable };
}
