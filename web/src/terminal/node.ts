// The page's node, which is the one of the npm package.
import wasm from "../../../wasm/npm/modules/node.wasm?url";
import { DestroyedError, NoStorageError } from "../../../wasm/npm/src/browser/errors.ts";
import { destroyShared, SharedConnection } from "../../../wasm/npm/src/browser/shared.ts";
import type { Connection, Listener } from "../../../wasm/npm/src/connection.ts";
import { startEngine } from "../../../wasm/npm/src/engine.ts";
import { nodeOptions } from "../../../wasm/npm/src/options.ts";
import { Store } from "../../../wasm/npm/src/store.ts";
import { isSingleFile, loadModule } from "../engine/load";
import { trustedScriptUrl } from "../engine/trusted-types";
import { keepOffline } from "../shared/offline";
import workerUrl from "./node-worker.ts?worker&url";

keepOffline(workerUrl);

const storeName = "castaway-terminal";

/** As in etcd, nothing is compacted unless the user asks for it. */
const options = nodeOptions("", { history: Infinity });

/** Where a node keeps its data. */
export interface Storage {
  saved: boolean;
  /** Why the data is not saved, if it should have been. */
  reason?: string;
}

export interface Node {
  connection: Connection & { restart?(): Promise<void> };
  storage: Storage;
  /** The page's own client, which shares the connection with the interpreter. */
  store: Store;
}

/** The page's client uses the upper half of the call IDs. The interpreter counts from 1. */
const firstPageId = 2 ** 31;

const module = () => loadModule("node", wasm);

/** Opens the store that all tabs share. If `inMemory` is set, or there is no storage, it opens an empty one. */
export async function openNode(inMemory: boolean, interpreter: Listener): Promise<Node> {
  let page: Listener | undefined;
  const both = (call: (listener: Listener) => void) => {
    call(interpreter);
    if (page) call(page);
  };
  const { connection, storage } = await connect(inMemory, {
    reply: (id, reply) =>
      id < firstPageId ? interpreter.reply(id, reply) : page?.reply(id - firstPageId, reply),
    reset: (cause) => both((listener) => listener.reset(cause)),
    stall: (error) => both((listener) => listener.stall(error)),
    fail: (error) => both((listener) => listener.fail(error)),
  });

  const store = await Store.connect("", async (listener) => {
    page = listener;
    return { send: (id, call) => connection.send(firstPageId + id, call), close: () => connection.close() };
  });
  return { connection, storage, store };
}

async function connect(inMemory: boolean, listener: Listener): Promise<Omit<Node, "store">> {
  const memory = async (storage: Storage) => ({
    connection: await startEngine({ module: await module(), options }, listener),
    storage,
  });
  if (inMemory) return memory({ saved: false });
  if (isSingleFile())
    return memory({ saved: false, reason: "this single-file version of the site has no storage" });

  await module(); // a tab that waits for its download must not hold the store's lock
  try {
    const worker = () => new Worker(trustedScriptUrl(workerUrl), { type: "module", name: "node" });
    const connection = await SharedConnection.open({ name: storeName, options, module, worker }, listener);
    return { connection, storage: { saved: true } };
  } catch (error) {
    if (!(error instanceof NoStorageError)) throw error;
    const reason = isSecureContext
      ? "the browser won’t let this page store data, which can happen in a private window"
      : "browsers provide this storage only over https or on localhost";
    return memory({ saved: false, reason });
  }
}

/** Deletes the saved store. The connections of all tabs fail with an error that `wasErased` recognizes. */
export const eraseNode = () => destroyShared(storeName);

export const wasErased = (error: unknown) => error instanceof DestroyedError;

export const reasonOf = (error: unknown) => (error instanceof Error ? error.message : String(error));
