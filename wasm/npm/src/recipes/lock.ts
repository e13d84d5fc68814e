// A lock is a queue, as in etcd. Each caller has a key with a lease, and the oldest key holds the lock.
import { checkFields, checkInteger, invalidArgument } from "../encode.ts";
import { realEnvironment } from "../environment.ts";
import { LeaseNotFoundError, LockLostError } from "../errors.ts";
import type { Lease } from "../lease.ts";
import { takeTurn } from "../turns.ts";
import type { Data, Fence, Lock, LockOptions } from "../types.ts";
import { MAX_DELAY_MS, onAbort, sleep, unlessAborted } from "../waits.ts";
import { live } from "./live.ts";
import { type Handle, untilAnswered } from "./retry.ts";

/** Implements `Store.lock`. */
export async function lock<Result>(
  handle: Handle<Uint8Array>,
  name: string,
  options: LockOptions,
  work: (lock: Lock) => Result | Promise<Result>,
): Promise<Result> {
  if (typeof name !== "string" || name === "" || !name.isWellFormed())
    throw invalidArgument("name", "a string that isn't empty", name);
  if (typeof work !== "function")
    throw invalidArgument("lock", "a function after the name and { ttl }", work);
  checkFields("options", options, ["ttl", "signal"]);
  const ttl = checkInteger("ttl", options.ttl, 1);
  const { signal } = options;
  const prefix = `castaway/lock/${encodeURIComponent(name)}/`;

  // Every change wakes the whole queue, so the callers in one process join it one at a time.
  const turn = takeTurn(`${prefix} in ${handle.name}`);
  try {
    await unlessAborted(turn.begun, signal, handle.client.ended);
    for (;;) {
      const lease = await untilAnswered(handle, signal, () => handle.store.lease(ttl, { signal }));
      const place = new Place(handle, prefix, lease, ttl, signal);
      try {
        const fence = await place.reachFront();
        if (!fence) continue;
        onAbort([place.lost], turn.end); // a former holder may never return
        return await work({ signal: place.signal, fence });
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
  /** Is aborted once the key may be gone. */
  readonly lost = this.#lost.signal;
  /** Is also aborted by the caller's signal, after which a holder keeps the lock until it has returned. */
  readonly signal = this.#stopped.signal;
  readonly #handle: Handle<Uint8Array>;
  readonly #prefix: string;
  readonly #lease: Lease<Data>;

  constructor(
    handle: Handle<Uint8Array>,
    prefix: string,
    lease: Lease<Data>,
    ttl: number,
    callerSignal?: AbortSignal,
  ) {
    this.#handle = handle;
    this.#prefix = prefix;
    this.#lease = lease;
    onAbort([callerSignal, this.lost], (reason) => this.#stopped.abort(reason));
    this.#renew(Math.min(Math.max(ttl, 2) * 1000, MAX_DELAY_MS)).catch((error) => this.#lose(error));
  }

  /** Joins the queue and waits for the lock. It returns undefined if the lease ends before that. */
  async reachFront(): Promise<Fence | undefined> {
    const { signal } = this;
    const key = this.#prefix + this.#lease.id;
    const join = () => this.#handle.store.put(key, "", { lease: this.#lease.id, signal });
    try {
      await untilAnswered(this.#handle, signal, join); // a second put keeps the key's createRevision
      return await new Promise<Fence>((resolve, reject) => {
        onAbort([signal], reject);
        this.#follow(key, resolve).catch((error) => this.#lose(error));
      });
    } catch (error) {
      const cause = error instanceof LockLostError && error === this.lost.reason ? error.cause : error;
      if (cause instanceof LeaseNotFoundError) return undefined;
      throw cause;
    }
  }

  /** Deletes the key. If the store fails to respond twice, that is left to the expiry of the lease. */
  async leave(): Promise<void> {
    this.#lose(new Error("it was released"));
    const revoke = () => this.#lease.revoke();
    await revoke()
      .catch(revoke)
      .catch(() => {});
  }

  /** Reports when the key is the oldest, and throws once it is gone, even if a late put has brought it back. */
  async #follow(key: string, onFront: (fence: Fence) => void): Promise<never> {
    let token: number | undefined;
    for await (const queue of live(this.#handle, { prefix: this.#prefix }, this.lost)) {
      const createRevision = queue.find((other) => other.lease === this.#lease.id)?.createRevision;
      token ??= createRevision;
      if (!createRevision || createRevision !== token)
        throw new LeaseNotFoundError("its lease has ended, or its key was deleted, as a restore does");
      if (queue.every((other) => other.createRevision >= createRevision)) onFront({ key, createRevision });
    }
    throw this.#handle.client.ended.reason;
  }

  /** Renews the lease after each third of its life. Without a response by its end, the lease counts as expired. */
  async #renew(lifeMs: number): Promise<never> {
    for (const signal = this.lost; ;) {
      await sleep(lifeMs / 3, [signal]);
      const expire = () => this.#lose(new LeaseNotFoundError("its lease wasn't renewed in time"));
      const deadline = realEnvironment.setTimeout(expire, (2 * lifeMs) / 3);
      try {
        await untilAnswered(this.#handle, signal, () => this.#lease.keepAlive({ signal }));
      } finally {
        realEnvironment.clearTimeout(deadline as never);
      }
    }
  }

  #lose(cause: Error): void {
    this.#lost.abort(new LockLostError(`the lock is no longer held: ${cause.message}`, { cause }));
  }
}
