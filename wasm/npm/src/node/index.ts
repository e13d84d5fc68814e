import { readdirSync, statSync } from "node:fs";
import { readFile } from "node:fs/promises";
import path from "node:path";
import timers from "node:timers";
import { fileURLToPath } from "node:url";
import type { Connection } from "../connection.ts";
import { isWatchResponse } from "../decode.ts";
import { CallKind, checkFields, invalidArgument } from "../encode.ts";
import { startEngine } from "../engine.ts";
import { realEnvironment } from "../environment.ts";
import { UnavailableError } from "../errors.ts";
import { type NodeOptions, nodeOptions, OPEN_OPTIONS } from "../options.ts";
import { Store } from "../store.ts";
import type { OpenOptions } from "../types.ts";
import { unfaked } from "../unfaked.ts";
import { nodeFiles } from "./files.ts";
import { connectShared, type NodeListener, type StartNode } from "./shared.ts";
import { realNow } from "./time.ts";

export * from "../api.ts";

/** Options for `open` in Node. You only need `wasm` if you bundle the package. */
export interface NodeOpenOptions extends OpenOptions {
  /** The path or `file:` URL of the package's `castaway/node.wasm` file, or the compiled module. */
  // Node's type declarations have no WebAssembly.Module.
  wasm?: string | URL | object | undefined;
}

/**
 * Opens a store. In Node, `name` is a directory, which is created if necessary and can also be opened by `castaway
 * serve`. In a browser, it names a store in the origin private file system, shared by all tabs. Without a name, the
 * store is kept in memory. All calls for the same directory or name share one store and must pass the same options.
 *
 * It throws LockedError if the directory is open in another thread or process, and it can also throw DamagedError,
 * NoSpaceError, or UnavailableError.
 */
export async function open(name?: string, options: NodeOpenOptions = {}): Promise<Store> {
  if (name !== undefined && (typeof name !== "string" || name === "")) {
    throw invalidArgument("open", "the path of a directory, or undefined for a store in memory", name);
  }
  // Go's path functions know only slashes here, and Windows accepts them too.
  const dir = name === undefined ? "" : path.resolve(name).replaceAll(path.sep, "/");
  if (dir.startsWith("//"))
    throw invalidArgument("open", "a path with a drive letter, not a network path", name);

  checkFields("options", options, [...OPEN_OPTIONS, "wasm"]);
  const { wasm, ...rest } = options;
  const settings = nodeOptions(dir, rest);
  const source = wasm instanceof URL ? wasm.href : wasm; // it is loaded later, and the caller may reuse a URL
  const start: StartNode = async (...args) => startNode(await loadModule(source), ...args);
  if (dir === "") return Store.connect("", (listener) => start(settings, listener));
  return Store.connect(dir, (listener) => connectShared(settings, listener, start), {
    isPersisted: async () => true,
  });
}

let compiled: Promise<WebAssembly.Module> | undefined;

/** Returns the module that the option `wasm` names, or else the package's own, which is compiled only once. */
async function loadModule(wasm: NodeOpenOptions["wasm"]): Promise<WebAssembly.Module> {
  if (wasm instanceof WebAssembly.Module) return wasm;
  try {
    if (wasm !== undefined) {
      const file = String(wasm).startsWith("file:") ? fileURLToPath(String(wasm)) : String(wasm);
      return await WebAssembly.compile(await readFile(file));
    }
    compiled ??= readModule().then((bytes) => WebAssembly.compile(bytes));
    return await compiled;
  } catch (cause) {
    compiled = undefined;
    const advice =
      'if you bundle, keep "castaway" external (--external:castaway), or pass that file in the wasm option';
    throw new UnavailableError(`the package's node.wasm can't be loaded; ${advice}: ${cause}`, { cause });
  }
}

async function readModule() {
  try {
    // Bundlers recognize this expression, and copy the file to their output.
    return await readFile(new URL("../../modules/node.wasm", import.meta.url));
  } catch {
    // Next.js makes it an address for browsers instead, but its import.meta.url is that of the installed file.
    return readFile(path.join(path.dirname(fileURLToPath(import.meta.url)), "../../modules/node.wasm"));
  }
}

const setTimeout = unfaked(timers, "setTimeout");
const clearTimeout = unfaked(timers, "clearTimeout");
const setInterval = unfaked(timers, "setInterval");
const clearInterval = unfaked(timers, "clearInterval");

/** The node always has a timer running, which must not keep the process alive. */
const environment = {
  ...realEnvironment,
  performance: { now: realNow },
  setTimeout: (callback: () => void, milliseconds: number) => setTimeout(callback, milliseconds).unref(),
  clearTimeout,
};

/** Returns the size of the files in a data directory, or 0 if it can't be read, which the node will report. */
function directorySize(dir: string): number {
  try {
    const files = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    return files.reduce((sum, { parentPath, name }) => sum + statSync(path.join(parentPath, name)).size, 0);
  } catch {
    return 0;
  }
}

/** Starts a node. It keeps the process alive only while a call is pending or a watch is open. */
async function startNode(
  module: WebAssembly.Module,
  options: NodeOptions,
  listener: NodeListener,
): Promise<Connection> {
  const files = nodeFiles();
  const keepAlive = setInterval(() => {}, 2 ** 30);
  const release = () => {
    clearInterval(keepAlive);
    files.closeAll();
  };
  let pending = 0;
  const engine = await startEngine(
    { module, options, environment, disk: files.disk, fileBytes: directorySize(options.dir) },
    {
      reply(id, reply) {
        if (!isWatchResponse(reply) && --pending === 0) keepAlive.unref();
        listener.reply(id, reply);
      },
      fail(error) {
        release();
        listener.fail(error);
      },
    },
  ).catch((error) => {
    release();
    throw files.explainStart(error);
  });
  keepAlive.unref();
  return {
    send(id, call) {
      if (call[0] !== CallKind.next && call[0] !== CallKind.cancel && ++pending === 1) keepAlive.ref();
      engine.send(id, call);
    },
    close() {
      pending++;
      keepAlive.ref();
      return engine.close().finally(release);
    },
  };
}
