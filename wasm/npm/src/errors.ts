import { brandClasses } from "./brand.ts";

/**
 * The base class of the store's errors. Except for OutcomeUnknownError, EncodingError, and a LockLostError from `lock`,
 * these errors mean that the call didn't write anything.
 */
export class StoreError extends Error {
  override name = "StoreError";
}

/** The store rejected a request, for example because its key is empty. The message starts with etcd's error text. */
export class InvalidRequestError extends StoreError {
  override name = "InvalidRequestError";
}

/**
 * A write might have taken effect, or might still do so. Only retry it if applying it twice is harmless, as with a
 * transaction whose comparison would fail if the first attempt had succeeded.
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

/** A read or compaction specifies a revision that doesn't exist yet. */
export class FutureRevisionError extends StoreError {
  override name = "FutureRevisionError";
}

/** The lease has expired, was revoked, or never existed. */
export class LeaseNotFoundError extends StoreError {
  override name = "LeaseNotFoundError";
}

/** The lock has been lost, so somebody else might hold it by now. */
export class LockLostError extends StoreError {
  override name = "LockLostError";
}

/**
 * A write doesn't fit the quota or the disk, or the system is out of inodes or file descriptors. The store accepts the
 * next write that fits. To make room, delete keys and call `reclaimSpace`. A read only throws this error if it would
 * return an expired key whose deletion can't be saved.
 */
export class NoSpaceError extends StoreError {
  override name = "NoSpaceError";
}

/** Another thread or process has opened the directory. */
export class LockedError extends StoreError {
  override name = "LockedError";
}

/**
 * Acknowledged data is missing from the directory, or its files don't belong together. Use `castaway verify` to examine
 * the damage and `castaway repair` to fix it.
 */
export class DamagedError extends StoreError {
  override name = "DamagedError";
}

/**
 * The store is closed, can't be opened, stopped after a disk error, or isn't responding. Open it again or, if its
 * format is unknown, upgrade the package.
 */
export class UnavailableError extends StoreError {
  override name = "UnavailableError";
}

/**
 * The request was executed, but its response contains a key or value that isn't valid UTF-8. Use `store.bytes` for such
 * data.
 */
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
  LockLostError,
  NoSpaceError,
  LockedError,
  DamagedError,
  UnavailableError,
  EncodingError,
});
