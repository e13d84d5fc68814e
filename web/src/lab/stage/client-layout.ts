import type { ClientState, Frame, Watcher } from "../../engine/types";
import { memberPosition, type Point, type Ring } from "../../shared/geometry";

/** A client's state together with its open watches, for the cluster diagram. */
export interface Client extends ClientState {
  /** The client's open watches. */
  watches: Watcher[];
}

/** Returns the clients of `frame`, each with its open watches. */
export function clientsOf(frame: Frame): Client[] {
  return frame.clients.map((client) => {
    const watches = frame.store.watchers.filter((w) => w.client === client.name);
    return { ...client, member: client.member || (watches[0]?.member ?? 0), watches };
  });
}

/** The center and width of a client's box, at the left (side -1) or right (side 1) edge of the diagram. */
export interface ClientPosition {
  at: Point;
  side: 1 | -1;
  width: number;
}

/** The vertical distance between the centers of adjacent clients, in pixels. */
const clientPitch = 40;

/** The vertical distance between clients, in pixels, when there are too many for clientPitch. */
const denseClientPitch = 26;

/** The gap between a client's box and the edge of the diagram, in pixels. */
const edgeMargin = 6;

/** The number of characters of a client's name that are shown. */
export const maxNameLength = 6;

/** Returns the width in pixels of the box for a client called `name`. */
function clientBoxWidth(name: string): number {
  return 17 + 7 * Math.min(name.length, maxNameLength);
}

/**
 * Returns each client's position by name: at the edge of the diagram nearest its member, without overlaps.
 */
export function layOutClients(r: Ring, clients: Client[]): Map<string, ClientPosition> {
  const positions = new Map<string, ClientPosition>();
  const home = (c: Client) => memberPosition(r, c.member);
  const sideOf = (c: Client): 1 | -1 => (home(c).x < r.center.x - 1 ? -1 : 1);
  for (const side of [1, -1] as const) {
    const here = clients
      .map((client) => ({ client, y: home(client).y }))
      .filter(({ client }) => sideOf(client) === side)
      .sort((a, b) => a.y - b.y);
    const ys = spreadApart(
      here.map((h) => h.y),
      r.height,
    );
    here.forEach(({ client }, i) => {
      const width = clientBoxWidth(client.name);
      const x = side === 1 ? r.width - edgeMargin - width / 2 : edgeMargin + width / 2;
      positions.set(client.name, { at: { x, y: ys[i] ?? 0 }, side, width });
    });
  }
  return positions;
}

/**
 * Shifts the ascending y coordinates `preferred`, so that client boxes neither overlap nor exceed `height`.
 */
function spreadApart(preferred: number[], height: number): number[] {
  const gap = preferred.length * clientPitch > height - 60 ? denseClientPitch : clientPitch;
  const found: number[] = [];
  for (let i = 0; i < preferred.length; ) {
    const same = preferred.filter((y) => y === preferred[i]).length;
    const middle = (preferred[i] ?? 0) - ((same - 1) * gap) / 2;
    for (let k = 0; k < same; k++, i++) {
      found.push(Math.max(middle + k * gap, (found.at(-1) ?? -Infinity) + gap, 56));
    }
  }
  const overflow = (found.at(-1) ?? 0) - (height - 24);
  return overflow > 0 ? found.map((y) => y - overflow) : found;
}
