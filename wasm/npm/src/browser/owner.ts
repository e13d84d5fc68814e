import type { Connection } from "../connection.ts";
import { encode } from "../encode.ts";
import { readMessages } from "../framing.ts";
import { type Caller, Router } from "../router.ts";
import {
  type Batch,
  BatchWriter,
  clientName,
  type Join,
  PROTOCOL_VERSION,
  type ToClient,
} from "./protocol.ts";

export interface Port {
  postMessage(message: ToClient): void;
}

interface Session extends Caller {
  id: string;
  attempt: number;
}

/** How long an owner that leaves waits for its clients to confirm that. A frozen tab never does. */
const FAREWELL_MS = 1000;

/** The reader ID of the owner's own hold. Those of `iterate` have 32 bits. */
const OWNER_READER = 2 ** 32;

/** Serves the clients of all tabs on one connection to the node. */
export class Owner {
  readonly #router: Router;
  readonly #options: string;
  /** The clients by their IDs. */
  readonly #clients = new Map<string, { port: Port; session?: Session }>();
  /** The clients that haven't restored their watches and holds yet. */
  readonly #awaited: Set<string>;
  #lastBatchOverlapped = false;
  /** Set once the owner leaves. It is called whenever what `leave` waits for may have happened. */
  #onProgress: (() => void) | undefined;

  /** `clients` are those that already have the store open. All history is held for them until they resume. */
  constructor(node: Connection, options: string, clients: string[] = []) {
    this.#router = new Router(node);
    this.#options = options;
    this.#awaited = new Set(clients);
    if (clients.length > 0) this.sendOwnCall(encode.hold(OWNER_READER, 1).bytes);
  }

  /** Stops holding the history for a client that has resumed or gone. */
  stopAwaiting(client: string): void {
    if (this.#awaited.delete(client) && this.#awaited.size === 0)
      this.sendOwnCall(encode.release(OWNER_READER).bytes);
  }

  /** Whether calls are likely to arrive while the node is working on others. */
  get hasConcurrentCalls(): boolean {
    return this.#clients.size > 1 || this.#lastBatchOverlapped;
  }

  /** Starts a session in place of the client's previous one. Without a port, it uses the client's channel. */
  join({ client: id, attempt, version, options }: Join, port?: Port): void {
    if (this.#onProgress) {
      const session = this.#clients.get(id)?.session;
      if (session && session.attempt < attempt) this.#forget(id); // it is waiting for the next owner
      return;
    }
    const client = this.#clients.get(id) ?? { port: port ?? this.#openChannel(id) };
    this.#clients.set(id, client);
    const reason = this.#refusal(version, options);
    if (reason) {
      client.port.postMessage({ type: "refusal", attempt, reason });
      return;
    }
    if (!client.session || client.session.attempt < attempt) {
      this.#router.cancelWatches(client.session);
      const session = crypto.randomUUID();
      const replies = new BatchWriter((messages) => {
        if (this.#clients.has(id)) client.port.postMessage({ type: "batch", session, messages });
      });
      client.session = { id: session, attempt, reply: replies.add.bind(replies), watches: new Map() };
    }
    client.port.postMessage({ type: "welcome", attempt: client.session.attempt, session: client.session.id });
  }

  /** Passes the calls of a client to the node, unless they belong to another session. */
  receive(client: string, batch: Batch): void {
    const session = this.#clients.get(client)?.session;
    if (session?.id !== batch.session || this.#onProgress) return;
    this.#lastBatchOverlapped = batch.overlaps === true;
    readMessages(batch.messages, (id, call) => this.#router.send(session, id, call));
    this.stopAwaiting(client);
  }

  /** Passes a reply of the node to its client. */
  reply(nodeId: number, reply: Uint8Array): void {
    this.#router.reply(nodeId, reply);
    this.#onProgress?.();
  }

  /**
   * Ends all sessions in order. It waits until the clients know that, or else they might hear of the next owner first.
   * `ownClient` is that of the worker's tab, which is not waited for.
   */
  async leave(ownClient: string): Promise<void> {
    await this.#until(() => this.#router.isIdle);
    for (const [id, { port, session }] of this.#clients) {
      if (session) port.postMessage({ type: "farewell", session: session.id });
      if (!session || id === ownClient) this.#forget(id);
    }
    const timeout = new Promise((resolve) => setTimeout(resolve, FAREWELL_MS));
    await Promise.race([this.#until(() => this.#clients.size === 0), timeout]);
  }

  /** Passes a call to the node outside any session, and ignores the reply. */
  sendOwnCall(call: Uint8Array): void {
    this.#router.sendOwnCall(call);
  }

  #until(condition: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#onProgress = () => condition() && resolve();
      this.#onProgress();
    });
  }

  #forget(client: string): void {
    this.#clients.delete(client);
    this.#onProgress?.();
  }

  #refusal(version: number, options: string): string | undefined {
    if (version !== PROTOCOL_VERSION) return "with another release of this package";
    return options === this.#options ? undefined : `with other options (${this.#options})`;
  }

  /** Listens to a client of another tab for as long as that exists. */
  #openChannel(client: string): Port {
    const channel = new BroadcastChannel(clientName(client));
    channel.onmessage = ({ data }: MessageEvent<Batch>) => this.receive(client, data);
    void navigator.locks.request(clientName(client), () => {
      this.#router.cancelWatches(this.#clients.get(client)?.session);
      this.#forget(client);
      channel.close();
    });
    return channel;
  }
}
