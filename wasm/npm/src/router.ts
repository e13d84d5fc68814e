import { type Connection, nextId } from "./connection.ts";
import { isWatchResponse } from "./decode.ts";
import { CANCEL, CallKind } from "./encode.ts";

/** One of the clients of a Router. */
export interface Caller {
  reply(id: number, reply: Uint8Array): void;
  /** Maps the caller's ID of each watch to the node's. */
  watches: Map<number, number>;
}

/** Lets several clients, which each number their own calls, use one connection to a node. */
export class Router {
  readonly #node: Connection;
  /** Where the replies go, by the node's ID of the call. */
  readonly #routes = new Map<number, { caller: Caller; id: number }>();
  #lastId = 0;

  constructor(node: Connection) {
    this.#node = node;
  }

  /** Whether all calls have their replies, apart from watches. */
  get isIdle(): boolean {
    return [...this.#routes.values()].every(({ caller, id }) => caller.watches.has(id));
  }

  /** Passes a call to the node. */
  send(caller: Caller, id: number, call: Uint8Array): void {
    if (call[0] === CallKind.next || call[0] === CallKind.cancel) {
      const nodeId = caller.watches.get(id);
      if (nodeId !== undefined) this.#node.send(nodeId, call);
      return;
    }
    do this.#lastId = nextId(this.#lastId);
    while (this.#routes.has(this.#lastId));
    this.#routes.set(this.#lastId, { caller, id });
    if (call[0] === CallKind.watch) caller.watches.set(id, this.#lastId);
    this.#node.send(this.#lastId, call);
  }

  /** Passes a call to the node for no caller, and ignores the reply. */
  sendOwnCall(call: Uint8Array): void {
    this.send({ reply() {}, watches: new Map() }, 1, call);
  }

  /** Passes a reply of the node to its caller. */
  reply(nodeId: number, reply: Uint8Array): void {
    const route = this.#routes.get(nodeId);
    if (!route) return;
    if (!isWatchResponse(reply)) {
      this.#routes.delete(nodeId);
      route.caller.watches.delete(route.id);
    }
    route.caller.reply(route.id, reply);
  }

  cancelWatches(caller: Caller | undefined): void {
    for (const nodeId of caller?.watches.values() ?? []) this.#node.send(nodeId, CANCEL);
  }
}
