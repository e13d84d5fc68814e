import { brandClasses } from "../brand.ts";
import { UnavailableError } from "../errors.ts";

/** The browser gives this page no storage. A store in memory still works. */
export class NoStorageError extends UnavailableError {
  override name = "NoStorageError";
}

brandClasses({ NoStorageError });

/** The store was destroyed or cleared. It is not part of the package's API, and so keeps its parent's name. */
export class DestroyedError extends UnavailableError {}

/** Vite 7's development server and esbuild move the package's code away from the module and the worker. */
export const BUNDLER_ADVICE =
  'with Vite 7, set optimizeDeps: { exclude: ["castaway"] }; with esbuild, pass the options wasm and worker';

const ADVICE = "open() without a name keeps a store in memory";

/** Throws NoStorageError unless the browser has the APIs that a named store needs. */
export function checkStorage(): void {
  if (globalThis.isSecureContext === false) {
    throw new NoStorageError(`browsers store files only for pages on https or localhost; ${ADVICE}`);
  }
  if (!globalThis.navigator?.locks || !navigator.storage?.getDirectory) {
    throw new NoStorageError(`this browser lacks Web Locks or the origin private file system; ${ADVICE}`);
  }
}

/** Calls `create`, and throws NoStorageError if that fails. Browsers let only a dedicated worker write files in place. */
export function startWorker(create: () => Worker): Worker {
  try {
    return create();
  } catch (cause) {
    throw new NoStorageError(
      `the store's worker can't be started (${cause}): open the store in a page or a dedicated worker, ` +
        `and serve the package from the page's origin or pass the option worker; ${ADVICE}`,
      { cause },
    );
  }
}

/** Returns the error for a browser that has those APIs, but refuses to let the page use them. */
export function storageDenied(cause: unknown): NoStorageError {
  return new NoStorageError(
    `the browser denies this page its storage, as some do in private windows or if site data is blocked (${cause}); ` +
      ADVICE,
    { cause },
  );
}
