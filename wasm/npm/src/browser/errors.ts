import { UnavailableError } from "../errors.ts";

/** The browser gives this page no storage. A store in memory still works. */
export class NoStorageError extends UnavailableError {
  override name = "NoStorageError";
}

/** A tab has destroyed the store. It is not part of the package's API, and so keeps its parent's name. */
export class DestroyedError extends UnavailableError {}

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

/** Returns the error for a browser that has those APIs, but refuses to let the page use them. */
export function storageDenied(cause: unknown): NoStorageError {
  return new NoStorageError(
    `the browser denies this page its storage, as some do in private windows or if site data is blocked (${cause}); ` +
      ADVICE,
    { cause },
  );
}
