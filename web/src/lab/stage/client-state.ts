import type { ClientState, Frame, Watcher } from "../../engine/types";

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
