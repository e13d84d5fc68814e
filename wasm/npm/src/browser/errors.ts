import { brandClasses } from "../brand.ts";
import { MIN_BROWSER_SPACE } from "../decode.ts";
import { NoSpaceError, UnavailableError } from "../errors.ts";

/**
 * The page isn't served over HTTPS or from localhost, is denied storage, or can't start a worker. A store in memory
 * still works. A full disk never causes this error.
 */
export class NoStorageError extends UnavailableError {
  override name = "NoStorageError";
}

brandClasses({ NoStorageError });

/** The store was destroyed or cleared. It is not part of the package's API, and so keeps its parent's name. */
export class DestroyedError extends UnavailableError {}

/** Vite 7's development server and esbuild move the package's code away from the module and the worker. */
export const BUNDLER_ADVICE =
  'with Vite 7, set optimizeDeps: { exclude: ["castaway"] }; with esbuild, pass the wasm and worker options';

const ADVICE = "open() without a name keeps a store in memory";

/** Throws NoStorageError unless the browser has the APIs that a named store needs. */
export function checkStorage(): void {
  if (globalThis.isSecureContext === false) {
    throw new NoStorageError(`browsers only store files for pages on https or localhost; ${ADVICE}`);
  }
  if (!globalThis.navigator?.locks || !navigator.storage?.getDirectory) {
    throw new NoStorageError(`this browser lacks Web Locks or the origin private file system; ${ADVICE}`);
  }
}

export interface StartedWorker {
  worker: Worker;
  /** Resolves if the worker can't be loaded or throws, even if that happens before anybody listens. */
  failure: Promise<Error>;
}

/** Calls `create`, and throws NoStorageError if that fails. Browsers let only a dedicated worker write files in place. */
export function startWorker(create: () => Worker): StartedWorker {
  try {
    const worker = create();
    const failure = new Promise<ErrorEvent>((resolve) => worker.addEventListener("error", resolve));
    return { worker, failure: failure.then(workerError) };
  } catch (cause) {
    throw new NoStorageError(
      `the store's worker can't be started (${cause}): open the store in a page or a dedicated worker, ` +
        `and serve the package from the page's origin or pass the worker option; ${ADVICE}`,
      { cause },
    );
  }
}

/** Says why a download has failed, which browsers don't tell. They only know for sure when they are offline. */
export function explainDownload(otherAdvice: string): string {
  return navigator.onLine === false
    ? "the network is down, and no service worker has saved the file"
    : `the network or the server might be down; if not, ${otherAdvice}`;
}

function workerError({ message }: ErrorEvent): Error {
  const advice = `check its URL and the Content Security Policy; ${BUNDLER_ADVICE}`;
  const reason = message ?? `its script can't be loaded: ${explainDownload(advice)}`;
  return new UnavailableError(`the store's worker has failed: ${reason}`);
}

export function errorName(error: unknown): string {
  return (error as { name?: string } | null)?.name ?? "";
}

/** Reports whether the origin's quota or the disk is full. The second name is Firefox's. */
export function isQuotaError(error: unknown): boolean {
  return ["QuotaExceededError", "NS_ERROR_FILE_NO_DEVICE_SPACE"].includes(errorName(error));
}

/**
 * Reports whether a full disk could explain an error. Chromium throws InvalidStateError when it can't update its index
 * of file names, and WebKit throws it when a write fails.
 */
export function mayLackSpace(error: unknown): boolean {
  return isQuotaError(error) || errorName(error) === "InvalidStateError";
}

export function storageFull(cause: unknown): NoSpaceError {
  return new NoSpaceError(
    `the origin's quota or the disk is full: free some space and open the store again; ${MIN_BROWSER_SPACE} (${cause})`,
  );
}

/** Returns the error for a browser that has the storage APIs, but refuses to let the page use them. */
export function storageDenied(cause: unknown): NoStorageError {
  return new NoStorageError(
    `the browser denied access to storage, as some do in private windows or if site data is blocked (${cause}); ` +
      ADVICE,
    { cause },
  );
}

/** The errors with which browsers refuse storage as a matter of policy. */
const DENIALS = ["SecurityError", "NotAllowedError", "NotSupportedError"];

/**
 * Classifies a failure of a storage API. Programs respond to NoStorageError by opening an empty store in memory, so
 * it's reserved for known denials. After any other error, the user's data might still be there.
 */
export function storageError(cause: unknown): Error {
  if (DENIALS.includes(errorName(cause))) return storageDenied(cause);
  if (isQuotaError(cause)) return storageFull(cause);
  return new UnavailableError(
    `the browser's storage has failed, possibly because the disk is full: free some space and open the store again (${cause})`,
    { cause },
  );
}

/** Why a node is restarted after it has failed for lack of space. It can still be started for reading. */
export const OUT_OF_SPACE = "the origin's quota or the disk is full";

export function lacksSpace(error: unknown): boolean {
  return error instanceof NoSpaceError || isQuotaError(error) || /no space left/i.test(String(error));
}

/** Returns the error for the caller if a node can't start or has failed. */
export function explainFailure(cause: unknown): Error {
  if (cause instanceof NoSpaceError) return cause;
  if (lacksSpace(cause)) return storageFull(cause);
  if (cause instanceof DOMException) return storageError(cause);
  return cause instanceof Error ? cause : new Error(String(cause));
}
