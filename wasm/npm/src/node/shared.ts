// All openers of a directory on one thread share a node. They may belong to different copies of this package, which
// bundlers and hot reloading make, so the open nodes are registered in the global object.
import { realpathSync, statSync } from "node:fs";
import { PROTOCOL_VERSION } from "../browser/protocol.ts";
import type { Connection, Listener } from "../connection.ts";
import { UnavailableError } from "../errors.ts";
import { formatOptions, type NodeOptions } from "../options.ts";
import { type Caller, Router } from "../router.ts";

export type NodeListener = Pick<Listener, "reply" | "fail">;
export type StartNode = (options: NodeOptions, listener: NodeListener) => Promise<Connection>;

interface Registry {
  /** The running nodes, by the result of `identify`. */
  nodes: Map<string, SharedNode>;
  /** The nodes with a closed handle whose lock may still be in use, once for each such handle. */
  withHolders: Set<{ identity: string }>;
  /** Resolves when all calls of `serialize` have ended. */
  idle: Promise<unknown>;
}

function registry(): Registry {
  const globals = globalThis as Record<symbol, Registry | undefined>;
  const key = Symbol.for(`castaway.nodes.${PROTOCOL_VERSION}`);
  globals[key] ??= { nodes: new Map(), withHolders: new Set(), idle: Promise.resolve() };
  return globals[key];
}

/** Opens and closes one at a time. Before a directory exists, nobody can tell which other paths will lead to it. */
function serialize<T>(change: () => Promise<T>): Promise<T> {
  const result = registry().idle.then(change);
  registry().idle = result.catch(() => {}); // its caller handles the error
  return result;
}

/**
 * Returns the same string for all paths of a directory. It includes the lock file, because a node whose directory was
 * removed or replaced can't serve the new one.
 */
function identify(dir: string): string {
  try {
    const lock = statSync(`${dir}/lock`, { bigint: true, throwIfNoEntry: false });
    return `${lock?.ino} ${realpathSync.native(dir)}`;
  } catch {
    return dir; // starting a node creates the directory, or reports what is wrong with it
  }
}

/** Connects to the node of a directory, and starts it if necessary. It stops when its last connection is closed. */
export function connectShared(
  options: NodeOptions,
  listener: NodeListener,
  start: StartNode,
): Promise<Connection> {
  return serialize(async () => {
    const node = registry().nodes.get(identify(options.dir));
    if (!node) return new SharedNode(formatOptions(options)).start(options, listener, start);

    if (node.options !== formatOptions(options)) {
      throw new UnavailableError(
        `this program has already opened ${options.dir} with other options (${node.options}): ` +
          "pass the same ones, close that store first, or restart the program",
      );
    }
    return node.connect(listener);
  });
}

class SharedNode {
  readonly options: string;
  readonly #listeners = new Set<NodeListener>();
  #node!: Connection;
  #router!: Router;
  #identity = "";
  #failure: Error | undefined;

  constructor(options: string) {
    this.options = options;
  }

  /** Starts and registers the node, and returns its first connection. */
  async start(options: NodeOptions, listener: NodeListener, start: StartNode): Promise<Connection> {
    // No other thread can have the directory open, so only a closed handle of this one could still hold a lock.
    const identity = identify(options.dir);
    const freesLocks = ![...registry().withHolders].some((node) => node.identity === identity);
    this.#node = await start(
      { ...options, freesLocks },
      { reply: (id, reply) => this.#router.reply(id, reply), fail: (error) => this.#fail(error) },
    );
    if (this.#failure) throw this.#failure;

    this.#router = new Router(this.#node);
    this.#identity = identify(options.dir);
    registry().nodes.set(this.#identity, this);
    return this.connect(listener);
  }

  connect(listener: NodeListener): Connection {
    const caller: Caller = { reply: (id, reply) => listener.reply(id, reply), watches: new Map() };
    this.#listeners.add(listener);
    return {
      send: (id, call) => this.#router.send(caller, id, call),
      sendAfterClose: (call) =>
        void serialize(async () => registry().nodes.get(this.#identity)?.sendOwnCall(call)),
      close: (holders) => {
        if (holders) {
          const mark = { identity: this.#identity };
          registry().withHolders.add(mark);
          void holders.then(() => registry().withHolders.delete(mark));
        }

        caller.reply = () => {};
        this.#router.cancelWatches(caller);
        return serialize(() => this.#disconnect(listener));
      },
    };
  }

  /** Passes a call to the node, and ignores the reply. */
  sendOwnCall(call: Uint8Array): void {
    this.#router.sendOwnCall(call);
  }

  async #disconnect(listener: NodeListener): Promise<void> {
    this.#listeners.delete(listener);
    if (this.#listeners.size > 0) return;
    this.#unregister();
    await this.#node.close();
  }

  #fail(error: Error): void {
    this.#failure = error;
    this.#unregister();
    for (const listener of this.#listeners) listener.fail(error);
  }

  #unregister(): void {
    const { nodes } = registry();
    // After a failure, a new node may have taken the place of this one.
    if (nodes.get(this.#identity) === this) nodes.delete(this.#identity);
  }
}
