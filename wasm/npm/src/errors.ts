import { brandClasses } from "./brand.ts";

/**
 * The base class of the store's errors. A call that throws one has written nothing, unless the error is an
 * OutcomeUnknownError or an EncodingError.
 */
export class StoreError extends Error {
  override name = "StoreError";
}

/** The store has rejected a request, for example one with an empty key. The message begins with etcd's. */
export class InvalidRequestError extends StoreError {
  override name = "InvalidRequestError";
}

/**
 * A write may or may not have taken effect, and may still do so. Repeat it only if doing it twice is harmless, for
 * example in a transaction whose comparison the first attempt makes false.
 */
export class OutcomeUnknownError extends StoreError {
  override name = "OutcomeUnknownError";
}

/** A read or a watch needs a revision that has been compacted. */
export class CompactedError extends StoreError {
  override name = "CompactedError";
  /** The oldest revision that can be read. */
  readonly compactedRevision: number;

  constructor(message: string, compactedRevision: number) {
    super(message);
    this.compactedRevision = compactedRevision;
  }
}

/** A read or a compaction names a revision that does not exist yet. */
export class FutureRevisionError extends StoreError {
  override name = "FutureRevisionError";
}

/** The lease has expired, was revoked, or never existed. */
export class LeaseNotFoundError extends StoreError {
  override name = "LeaseNotFoundError";
}

/**
 * The store has reached its quota, or the disk is full. Reads and deletions still work. Call `reclaimSpace` to allow
 * other writes again.
 */
export class NoSpaceError extends StoreError {
  override name = "NoSpaceError";
}

/** Another thread or process has opened the directory. */
export class LockedError extends StoreError {
  override name = "LockedError";
}

/**
 * Acknowledged data is missing from the directory, or its files do not belong together. `castaway verify` and
 * `castaway repair` can examine it.
 */
export class DamagedError extends StoreError {
  override name = "DamagedError";
}

/** The store is closed, can't be opened, has failed, or does not respond. */
export class UnavailableError extends StoreError {
  override name = "UnavailableError";
}

/** A response has a key or a value that is not UTF-8. The request was executed. Use `store.bytes` for such data. */
export class EncodingError extends StoreError {
  override name = "EncodingError";
}

brandClasses({
  StoreError,
  InvalidRequestError,
  OutcomeUnknownError,
  CompactedError,
  FutureRevisionError,
  LeaseNotFoundError,
  NoSpaceError,
  LockedError,
  DamagedError,
  UnavailableError,
  EncodingError,
});
