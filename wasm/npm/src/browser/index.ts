import { checkFields, invalidArgument } from "../encode.ts";
import { startEngine } from "../engine.ts";
import { UnavailableError } from "../errors.ts";
import { nodeOptions, OPEN_OPTIONS } from "../options.ts";
import { Store } from "../store.ts";
import type { OpenOptions } from "../types.ts";
import { BUNDLER_ADVICE } from "./errors.ts";
import { loadModule } from "./module.ts";
import { originPersistence } from "./persistence.ts";
import { destroyShared, SharedConnection } from "./shared.ts";

export * from "../api.ts";
export { NoStorageError } from "./errors.ts";

/** Options for `open` in a browser. Only set `wasm` and `worker` if your bundler or security policy needs them. */
export interface BrowserOptions extends OpenOptions {
  /** The URL of the package's `castaway/node.wasm` file, or the compiled module. */
  wasm?: string | URL | WebAssembly.Module | undefined;
  /** Starts a worker that runs `castaway/worker`. */
  worker?: (() => Worker) | undefined;
}

// Bundlers recognize the expressions with import.meta.url only in this form.
const defaultWorker = () => new Worker(new URL("./worker.js", import.meta.url), { type: "module" });

function defaultWasm(): URL {
  try {
    return new URL("../../modules/node.wasm", import.meta.url);
  } catch (cause) {
    const reason = "the bundle has no import.meta.url";
    throw new UnavailableError(`node.wasm can't be found, because ${reason}; ${BUNDLER_ADVICE}`, { cause });
  }
}

/**
 * Opens a store in the origin private file system, creating it if necessary. All tabs that use the same name share the
 * store. Without a name, the store is kept in this page's memory.
 *
 * It can throw NoStorageError, NoSpaceError, DamagedError, or UnavailableError.
 *
 * A name can be up to 100 characters long, and case matters. Safari turns it into a real file name, so there it must
 * also fit in 255 characters after URL encoding (28 Chinese characters, for example), or 234 if another store's name
 * differs only in case.
 */
export async function open(name?: string, options: BrowserOptions = {}): Promise<Store> {
  checkFields("options", options, [...OPEN_OPTIONS, "wasm", "worker"]);
  const { wasm = defaultWasm(), worker = defaultWorker, ...rest } = options;
  const settings = nodeOptions("", rest);
  const module = async () => (wasm instanceof WebAssembly.Module ? wasm : loadModule(wasm));
  if (name === undefined) {
    return Store.connect("", async (listener) =>
      startEngine({ module: await module(), options: settings }, listener),
    );
  }
  checkName("open", name);
  return Store.connect(
    name,
    (listener) => SharedConnection.open({ name, options: settings, module, worker }, listener),
    originPersistence(rest.persist ?? true),
  );
}

/**
 * Deletes a store if it exists. In any tab that has it open, calls and watches fail with UnavailableError, as they do
 * if the browser deletes the store. Open it again to get an empty one.
 */
export async function destroy(name: string): Promise<void> {
  checkName("destroy", name);
  await destroyShared(name);
}

function checkName(caller: string, name: unknown): void {
  if (typeof name !== "string" || name === "" || name.length > 100 || !name.isWellFormed()) {
    throw invalidArgument(caller, "a store name of 1 to 100 characters", name);
  }
}
