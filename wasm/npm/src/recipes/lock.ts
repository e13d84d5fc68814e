// A lock is a queue, as in etcd. Each caller has a key with a lease, and the oldest key holds the lock.
import { throwIfAborted } from "../client.ts";
import { checkFields, checkInteger, encode, invalidArgument } from "../encode.ts";
import { realEnvironment } from "../environment.ts";
import { LeaseNotFoundError, LockLostError } from "../errors.ts";
import type { Lease } from "../lease.ts";
import { takeTurn } from "../turns.ts";
import type { Data, Fence, Lock, LockOptions, TxnResult } from "../types.ts";
import { MAX_DELAY_MS, onAbort, sleep, unlessAborted } from "../waits.ts";
import { live } from "./live.ts";
import { type Handle, untilAnswered } from "./retry.ts";

const KEY_GONE = "its lease has ended, or its key was deleted, as a restore does";
const NOT_RENEWED = "its lease wasn't renewed in time";

const timeUntil = (time: number) => Math.max(0, time - realEnvironment.performance.now());
const lossDueTo = (cause: Error) =>
  new LockLostError(`the lock is no longer held: ${cause.message}`, { cause });

/** Implements `Store.lock`. */
export async function lock<Result>(
  handle: Handle<Uint8Array>,
  name: string,
  options: LockOptions & { ifAvailable?: boolean | undefined },
  work: (lock: Lock) => Result | Promise<Result>,
): Promise<Result | undefined> {
  if (typeof name !== "string" || name === "" || !name.isWellFormed())
    throw invalidArgument("name", "a string that isn't empty", name);
  if (typeof work !== "function")
    throw invalidArgument("lock", "a function after the name and { ttl }", work);
  checkFields("options", options, ["ttl", "ifAvailable", "signal"]);
  const ttl = checkInteger("ttl", options.ttl, 1);
  const { signal, ifAvailable = false } = options;
  if (typeof ifAvailable !== "boolean") throw invalidArgument("ifAvailable", "true or false", ifAvailable);
  const prefix = `castaway/lock/${encodeURIComponent(name)}/`;

  // Every change wakes the whole queue, so the callers in one process join it one at a time.
  const turn = takeTurn(ifAvailable ? [] : [`the lock ${name} of ${handle.name}`]);
  try {
    await unlessAborted(turn.begun, signal, handle.client.ended);
    for (;;) {
      const askedAt = realEnvironment.performance.now();
      const lease = await untilAnswered(handle, signal, () => handle.store.lease(ttl, { signal }));
      const place = new Place(handle, prefix, lease, signal);
      void place.renew(Math.min(Math.max(ttl, 2) * 1000, MAX_DELAY_MS), askedAt);
      try {
        const fence = await place.reachFront(ifAvailable);
        if (fence === "taken") return undefined;
        if (fence === "expired") continue;

        onAbort([place.lost], turn.end); // a former holder may never return
        const result = await work({ signal: place.signal, fence });
        await place.confirm(fence);
        return result;
      } finally {
        await place.leave();
      }
    }
  } finally {
    turn.end();
  }
}

/** One caller's key in the queue, from the grant of its lease until that is revoked. */
class Place {
  readonly #lost = new AbortController();
  readonly #stopped = new AbortController();
  /** Is aborted once the key is lost or given up, which ends all that runs in the background. */
  readonly #ended = new AbortController();
  /** Is aborted once the key may be gone, unless the caller has left. */
  readonly lost = this.#lost.signal;
  /** Is also aborted by the caller's signal and by `close`, after which a holder keeps the lock until it has returned. */
  readonly signal = this.#stopped.signal;
  readonly #handle: Handle<Uint8Array>;
  readonly #prefix: string;
  readonly #lease: Lease<Data>;
  /** Until this time on `performance`'s clock, the lease is certain to run. */
  #safeUntil = 0;

  constructor(handle: Handle<Uint8Array>, prefix: string, lease: Lease<Data>, callerSignal?: AbortSignal) {
    this.#handle = handle;
    this.#prefix = prefix;
    this.#lease = lease;

    const { ended, absent } = handle.client;
    const unlinkLost = onAbort([absent], (reason) => this.#lose(reason as Error));
    const unlinkStopped = onAbort([callerSignal, this.lost, ended], (reason) => this.#stopped.abort(reason));
    for (const unlink of [unlinkLost, unlinkStopped]) onAbort([this.#ended.signal], unlink);
  }

  /** Joins the queue and waits for the lock, or for the end of the lease. `ifAvailable` only joins an empty queue. */
  async reachFront(ifAvailable: boolean): Promise<Fence | "taken" | "expired"> {
    const { signal } = this;
    const key = this.#prefix + this.#lease.id;
    const hasJoinedBefore = { compare: [{ key, lease: this.#lease.id }] }; // in an attempt without a response
    const join = {
      compare: ifAvailable ? [{ key: { prefix: this.#prefix }, createRevision: 0 }] : [],
      success: [{ put: key, value: "", lease: this.#lease.id }], // a second put keeps the key's createRevision
      failure: [hasJoinedBefore],
    };

    try {
      const send = () => this.#handle.store.txn(join, { signal });
      const { succeeded, responses } = await untilAnswered(this.#handle, signal, send);
      if (!succeeded && !(responses[0] as TxnResult<Uint8Array>).succeeded) return "taken";

      return await new Promise<Fence>((resolve, reject) => {
        onAbort([signal], reject);
        this.#follow(key, resolve).catch((error) => this.#lose(error));
      });
    } catch (error) {
      const cause = error instanceof LockLostError && error === this.lost.reason ? error.cause : error;
      if (cause instanceof LeaseNotFoundError) return "expired";
      throw cause;
    }
  }

  /**
   * Renews the lease after each third of its life. The store restarts that life at some time between a request and its
   * response, so a holder that is cut off counts from the request, and gives up before anybody else can get the lock.
   */
  async renew(lifeMs: number, askedAt: number): Promise<void> {
    const { signal } = this.#ended;
    const expire = () => this.#lose(new LeaseNotFoundError(NOT_RENEWED));
    this.#safeUntil = askedAt + lifeMs;

    for (let sentAt = askedAt; !signal.aborted;) {
      const deadline = realEnvironment.setTimeout(expire, timeUntil(this.#safeUntil));
      try {
        await sleep(timeUntil(sentAt + lifeMs / 3), [signal]);
        sentAt = realEnvironment.performance.now();
        await untilAnswered(this.#handle, signal, () => this.#lease.keepAlive({ signal }));
        this.#safeUntil = sentAt + lifeMs;
      } catch (error) {
        if (error instanceof LeaseNotFoundError) this.#lose(error); // after any other, the next renewal may be in time
      } finally {
        realEnvironment.clearTimeout(deadline as never);
      }
    }
  }

  /** Throws if the lock has been lost by now. The news of that may still be on its way, so it asks the store. */
  async confirm(fence: Fence): Promise<void> {
    if (timeUntil(this.#safeUntil) === 0) this.#lose(new LeaseNotFoundError(NOT_RENEWED)); // timers may be late
    throwIfAborted(this.lost);
    this.#ended.abort();

    // A lease that expires while the answer is delayed has lasted long enough.
    const isHeld = await this.#handle.holds(fence).catch(() => true);
    if (isHeld || timeUntil(this.#safeUntil) === 0) return;
    const loss = lossDueTo(new LeaseNotFoundError(KEY_GONE));
    this.#stopped.abort(loss);
    throw loss;
  }

  leave(): Promise<void> {
    this.#ended.abort();
    return this.#handle.client.cleanUp(encode.revoke(this.#lease.id));
  }

  /** Reports when the key is the oldest, and throws once it is gone, even if a late put has brought it back. */
  async #follow(key: string, onFront: (fence: Fence) => void): Promise<void> {
    let token: number | undefined;
    for await (const queue of live(this.#handle, { prefix: this.#prefix }, this.#ended.signal)) {
      const createRevision = queue.find((other) => other.lease === this.#lease.id)?.createRevision;
      token ??= createRevision;
      if (!createRevision || createRevision !== token) throw new LeaseNotFoundError(KEY_GONE);
      if (queue.every((other) => other.createRevision >= createRevision)) onFront({ key, createRevision });
    }
  }

  #lose(cause: Error): void {
    if (this.#ended.signal.aborted) return;
    this.#lost.abort(lossDueTo(cause));
    this.#ended.abort();
  }
}
