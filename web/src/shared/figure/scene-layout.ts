import type { Cluster } from "../../engine/play";
import { centroid, type Point } from "../geometry";
import { cardHeight } from "./client";
import { type Box, memberPoints } from "./layout";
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
  /** The room of each of the cluster's sides. */
  sides?: Box[];
  /** What no label may cover, besides the router's shapes. */
  reserved: Shape[];
}

/** Returns the room for the caption below a side. */
const captionOf = ({ left, right, bottom }: Box): Shape => ({
  x: (left + right) / 2,
  y: bottom + 13,
  width: right - left,
  height: 14,
});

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
  const groups = cluster.sides?.map((side) => side.members);
  const sideRoom = { left: 0, right: width, top: hasFaces ? card.height + 24 : top, bottom: bottom - 22 };
  const sides = groups && divide(sideRoom, groups);
  const points =
    groups?.flatMap((group, i) => pointsIn(sides?.[i] as Box, group.length, radius, true)) ??
    memberPoints(members.length, ring);
  const ids = groups?.flat() ?? members.map((m) => m.id);

  for (const [i, at] of points.entries()) {
    const name = `S${ids[i]}`;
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
  return {
    router,
    fontSize,
    hasFaces,
    hasTable,
    reserved: sides?.map(captionOf) ?? [],
    ...(sides && { sides }),
  };
}

/** Below this width, the lab's cards stand above the members instead of beside them. lab/stage.css has their sizes. */
export const narrowStage = 720;

const jobHeight = 28;

/** Returns the size of the cards. In the lab they have buttons, whereas in a still they have a row for a request. */
function stageCards(stageWidth: number, isStill: boolean) {
  const isNarrow = stageWidth < narrowStage;
  const hasFaces = !(isStill && isNarrow);
  const fontSize = isStill && hasFaces ? 15 : 12.5;
  const width = isNarrow ? Math.min(220, Math.max(0, stageWidth / 2 - 4)) : isStill ? 192 : 176;
  const height = isStill ? cardHeight(1, fontSize, hasFaces) : isNarrow ? 66 : 88;
  return { card: { width, height }, fontSize, hasFaces };
}

/**
 * Lays out a running cluster, or a still of one. It has no logs, and leaves room for the cards with those names. A
 * still has `cluster.clients` to fill them, while the lab draws its own.
 */
export function layOutStage(
  cluster: Cluster,
  cards: readonly string[],
  width: number,
  height: number,
): SceneLayout {
  const isNarrow = width < narrowStage;
  const { card, fontSize, hasFaces } = stageCards(width, cluster.clients !== undefined);
  const shapes = new Map<string, Shape>(
    cards.map((name, i) => [
      name,
      { x: i ? width - card.width / 2 : card.width / 2, y: card.height / 2, ...card },
    ]),
  );

  const top = (isNarrow && cards.length > 0 ? card.height : 0) + 16;
  const margin = Math.max(
    isNarrow || cards.length === 0 ? 8 : card.width + 16,
    cluster.sides ? 0 : (width - 1.9 * (height - top)) / 2,
  );
  const room = { left: margin, right: width - margin, top, bottom: height - (cluster.sides ? 22 : 10) };
  const groups = cluster.sides?.map((side) => side.members) ?? [cluster.members.map((m) => m.id)];
  const sides = divide(room, groups);

  // The members are as large as they can be with room for a message between them.
  let radius = Math.max(14, Math.floor(Math.min(56, Math.max(27, (room.bottom - top) / 7))));
  const place = () =>
    groups.flatMap((ids, i) => pointsIn(sides[i] as Box, ids.length, radius, groups.length > 1));
  const isCrowded = (points: Point[]) =>
    sides.some((box) => box.right - box.left < 2 * radius + 8) ||
    points.some((a) => points.some((b) => a !== b && Math.hypot(a.x - b.x, a.y - b.y) < 2.5 * radius + 4));
  while (radius > 14 && isCrowded(place())) radius--;
  for (const [i, at] of place().entries()) shapes.set(`S${groups.flat()[i]}`, circleAt(at, radius));

  // A wide card in the lab grows by a line while a command is running.
  const hasJobs = !isNarrow && cluster.clients === undefined;
  const grown = cards.map((name) => ({
    ...(shapes.get(name) as Shape),
    height: card.height + 2 * jobHeight,
  }));
  const reserved = [...(hasJobs ? grown : []), ...(cluster.sides ? sides.map(captionOf) : [])];

  const router = new Router(shapes, width, height, 4);
  return { router, fontSize, hasFaces, hasTable: false, reserved, ...(cluster.sides && { sides }) };
}

/** Gives each group a strip of `room`, on the side where its members have stood before. */
function divide(room: Box, groups: number[][]): Box[] {
  const ids = groups.flat().toSorted((a, b) => a - b);
  const ring = memberPoints(ids.length, room);
  // S1 counts as left of the middle, where the card of its client is.
  const middleOf = (group: number[]) =>
    centroid(group.map((id) => ring[ids.indexOf(id)] as Point)).x + (group[0] ?? 0) / 100;
  const widthOf = (list: number[][]) =>
    list.reduce((sum, { length }) => sum + (length < 3 ? 1.25 : 1.3 * Math.sqrt(length)), 0);
  const scale = (room.right - room.left) / widthOf(groups);
  return groups.map((group) => {
    const left = room.left + scale * widthOf(groups.filter((other) => middleOf(other) < middleOf(group)));
    return { ...room, left, right: left + scale * widthOf([group]) };
  });
}

function pointsIn(
  { left, right, top, bottom }: Box,
  count: number,
  radius: number,
  isSide: boolean,
): Point[] {
  const box = {
    left: left + radius + 8,
    right: right - radius - 8,
    top: top + radius,
    bottom: bottom - radius,
  };
  if (isSide && count === 2) return [box.top, box.bottom].map((y) => ({ x: (left + right) / 2, y }));
  if (isSide && count === 4)
    return [box.top, box.bottom].flatMap((y) => [box.left, box.right].map((x) => ({ x, y })));
  return memberPoints(count, box);
}
