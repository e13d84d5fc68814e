import type { ClientState, Frame, Watcher } from "../../engine/types";
import { type Point, type Ring, spot } from "../../shared/geometry";

/** A client as the stage shows it. */
export interface Client extends ClientState {
  /** The client's open watches. */
  watches: Watcher[];
}

/** The clients at the playhead. */
export function clientsOf(frame: Frame): Client[] {
  return frame.clients.map((client) => {
    const watches = frame.store.watchers.filter((w) => w.client === client.name);
    return { ...client, member: client.member || (watches[0]?.member ?? 0), watches };
  });
}

/** A client's position at the left or right edge of the stage. */
export interface ClientSpot {
  at: Point;
  side: 1 | -1;
  width: number;
}

/** The distance between clients at one edge: the usual one, and the one for many clients. */
const pitch = 40;
const tightPitch = 26;
const edge = 6;

/** The number of characters of a client's name that are shown. */
export const mostLetters = 6;

/** The width of a client's box. */
export function nodeWidth(name: string): number {
  return 17 + 7 * Math.min(name.length, mostLetters);
}

/** Places each client at the edge next to its member, without overlaps. */
export function clientSpots(r: Ring, clients: Client[]): Map<string, ClientSpot> {
  const spots = new Map<string, ClientSpot>();
  const home = (c: Client) => spot(r, c.member);
  const sideOf = (c: Client): 1 | -1 => (home(c).x < r.center.x - 1 ? -1 : 1);
  for (const side of [1, -1] as const) {
    const here = clients
      .map((client) => ({ client, y: home(client).y }))
      .filter(({ client }) => sideOf(client) === side)
      .sort((a, b) => a.y - b.y);
    const ys = spread(
      here.map((h) => h.y),
      r.height,
    );
    here.forEach(({ client }, i) => {
      const width = nodeWidth(client.name);
      const x = side === 1 ? r.width - edge - width / 2 : edge + width / 2;
      spots.set(client.name, { at: { x, y: ys[i] ?? 0 }, side, width });
    });
  }
  return spots;
}

/** Spreads y coordinates just enough that the boxes do not overlap. */
function spread(wished: number[], height: number): number[] {
  const gap = wished.length * pitch > height - 60 ? tightPitch : pitch;
  const found: number[] = [];
  for (let i = 0; i < wished.length; ) {
    const same = wished.filter((y) => y === wished[i]).length;
    const middle = (wished[i] ?? 0) - ((same - 1) * gap) / 2;
    for (let k = 0; k < same; k++, i++) {
      found.push(Math.max(middle + k * gap, (found.at(-1) ?? -Infinity) + gap, 56));
    }
  }
  const over = (found.at(-1) ?? 0) - (height - 24);
  return over > 0 ? found.map((y) => y - over) : found;
}
