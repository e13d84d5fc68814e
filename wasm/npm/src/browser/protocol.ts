// How tabs share a store.
//
// Each `open` is a client, and waits for the store's Web Lock. The one that gets it is the owner, and runs the node.
// The browser releases the lock when the tab dies, and the next client recovers the node from its files.
//
// While the owner is the only client and the store is small, the node runs in the page, and the owner's worker only
// carries out its file operations. Otherwise the worker runs the node too, so that neither the page nor other tabs wait
// for each other. To hand over, the page closes its node in order, and the worker opens the same files. The rest of
// this comment is about a node in the worker.
//
// An owner announces itself on the store's BroadcastChannel, and each client answers with a request to join. The
// owner welcomes it to a new session on the client's own channel, which then carries calls and replies. Each batch
// names its session, so a call that was meant for a dead owner is never executed by the next one.
//
// A new owner doesn't know which revisions the watches and `iterate` loops still need. Each client begins its session
// with a batch that restores them, and the owner keeps all history until it has received that batch from every client.
//
// An owner that is closed answers the calls that it has begun, ignores the others, and says farewell. Its clients then
// know that a call without a reply was not executed, and send it to the next owner. A tab that is being unloaded or
// frozen has no time for that. It only announces that it has left, so that later calls wait for the next owner.
//
// A page in the back/forward cache counts as gone, and gives up its locks of `Store.lock`. When it returns, it checks
// that the store is still the one that it opened, and joins as a new client.
//
// Only a client that has been served can hold a lock of `Store.lock`. So a node frees those locks at its start if all
// clients are still opening the store, which each shows with a Web Lock. Releases that lack it count as served.

import { HEADER_BYTES, writeMessage } from "../framing.ts";
import type { NodeOptions } from "../options.ts";

/**
 * Those who share a store may run different releases of the package. Increase this when these messages, nodewire's, or
 * the registry of node/shared.ts change.
 */
export const PROTOCOL_VERSION = 9;

/** Returns the names of a store's locks and channel, given the result of `findDirectory`. */
export function storeNames(directory: string) {
  return {
    directory,
    channel: `castaway/${directory}`,
    ownerLock: `castaway/${directory}/owner`,
    /** All clients share this lock. `destroy` takes it from them. */
    openLock: `castaway/${directory}/open`,
  };
}

export type StoreNames = ReturnType<typeof storeNames>;

/** Returns the name of a client's channel, and of a lock that it holds so that the owner notices its end. */
export function clientName(client: string): string {
  return `castaway-client/${client}`;
}

/** Returns the name of a lock that a client holds from before it takes that of `clientName` until its first session. */
export function openingLock(client: string): string {
  return `castaway-opening/${client}`;
}

/** Returns the name of a lock that a closed client holds while one of its functions might still be using a store's lock. */
export function holdersLock(channel: string): string {
  return `${channel}/holders`;
}

/** Returns an ID for a new client. It starts with the store's channel so that `findClients` can recognize it. */
export function newClientId(channel: string): string {
  return `${channel}/${crypto.randomUUID()}`;
}

/** Returns the IDs of the clients that have a store open, and whether no client can hold one of its locks. */
export async function findClients(channel: string): Promise<{ clients: string[]; freesLocks: boolean }> {
  const { held = [] } = await navigator.locks.query();
  const locks = held.map(({ name = "" }) => name);
  const clients = locks
    .filter((name) => name.startsWith(clientName(`${channel}/`)))
    .map((name) => name.slice(clientName("").length));
  const areAllOpening = clients.every((client) => locks.includes(openingLock(client)));
  return { clients, freesLocks: areAllOpening && !locks.includes(holdersLock(channel)) };
}

export interface Join {
  type: "join";
  version: number;
  client: string;
  /** Counts the client's attempts to join, so that it can ignore a late welcome from an earlier owner. */
  attempt: number;
  /** Describes the options of `open`, which must be the owner's. */
  options: string;
}

/** A message on the store's channel. */
export type Announcement =
  | Join
  | { type: "elected" | "left" | "cleared" }
  | { type: "restart"; reason: string }
  /** A call of a client that has been closed. The owner's worker executes it, and doesn't reply. */
  | { type: "call"; version: number; call: Uint8Array };

export interface Batch {
  type: "batch";
  session: string;
  /** Calls or replies, as framing.ts defines. */
  messages: Uint8Array;
  /** Set if the client has sent these calls without waiting for the replies to earlier ones. */
  overlaps?: boolean;
}

/** A message from the owner to one client. */
export type ToClient =
  | Batch
  | { type: "welcome"; attempt: number; session: string }
  | { type: "farewell"; session: string }
  | { type: "refusal"; attempt: number; reason: string };

/**
 * The page runs a node only if its files have at most this many bytes, and until the store has this weight (see
 * Engine). Loading a snapshot, listing, and exporting each take one task, whose length grows with them.
 */
export const MAX_FILE_BYTES_IN_PAGE = 256 << 10;
export const MAX_WEIGHT_IN_PAGE = 4 << 20;

/** A batch of file operations of the node in the page, or their results. */
export interface DiskMessage {
  type: "disk";
  id: number;
  bytes: Uint8Array;
}

/** Makes the worker run the node. The page's own has closed its files, or has never opened them. */
export interface Serve {
  type: "serve";
  options: NodeOptions;
  /** The owner's own client, whose messages go directly to the worker. */
  join: Join;
}

export type ToWorker =
  | { type: "module"; module: WebAssembly.Module }
  /** The tab has the store's lock, so the worker can open the files. */
  | { type: "start"; directory: string }
  | DiskMessage
  /** The node in the page has recovered. */
  | { type: "recovered" }
  /** Asks for the same message as a sign of life. */
  | { type: "probe" }
  | Serve
  | Batch
  | { type: "close" };

/** The worker's last message. An error loses its class on the way, so it is sent by name. */
export interface Stopped {
  type: "stopped";
  error?: { name: string; message: string };
}

export type FromWorker =
  /** The files are open. Unless `isForPage` is set, the worker ignores the page's operations and waits for Serve. */
  | { type: "opened"; isForPage: boolean; freesLocks: boolean }
  | DiskMessage
  | { type: "probe" }
  /** Another client wants to join or has sent a call, so the page must hand over. */
  | { type: "shared" }
  | ToClient
  | Stopped;

/** Collects messages in one buffer, which is much cheaper to post than an array of small ones. */
export class BatchWriter {
  #bytes = new Uint8Array(4096);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;
  readonly #post: (messages: Uint8Array) => void;

  constructor(post: (messages: Uint8Array) => void) {
    this.#post = post;
  }

  /** Adds a message. The batch is posted in a microtask. */
  add(id: number, message: Uint8Array): void {
    const start = this.#length;
    this.#length += HEADER_BYTES + message.length;
    if (this.#length > this.#bytes.length) this.#resize(2 * this.#length, start);
    writeMessage(this.#bytes, this.#view, start, id, message);
    if (start === 0) void Promise.resolve().then(this.#flush);
  }

  readonly #flush = () => {
    const messages = this.#bytes.slice(0, this.#length);
    this.#length = 0;
    if (this.#bytes.length > 1 << 20) this.#resize(4096, 0);
    this.#post(messages);
  };

  #resize(size: number, bytesToKeep: number): void {
    const bytes = new Uint8Array(size);
    bytes.set(this.#bytes.subarray(0, bytesToKeep));
    [this.#bytes, this.#view] = [bytes, new DataView(bytes.buffer)];
  }
}
