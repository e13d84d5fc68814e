/// <reference lib="esnext.disposable" preserve="true" />
import { bindDispose, bindMethods } from "./bind.ts";
import type { Reader } from "./decode.ts";
import { type Call, encode, invalidArgument } from "./encode.ts";
import { LeaseNotFoundError } from "./errors.ts";
import type { CallOptions, Data, LeaseStatus } from "./types.ts";
import { sleep } from "./waits.ts";

type Send<T extends Data> = (call: Call, options: CallOptions) => Promise<Reader<T>>;

/**
 * A lease gives keys a limited lifetime. Get one from `store.lease` and pass its `id` to `put`. When the lease expires
 * or is revoked, its keys are deleted and its methods start throwing LeaseNotFoundError.
 */
export class Lease<T extends Data = string> {
  /** Revokes the lease unless it has ended, for `await using`. */
  declare [Symbol.asyncDispose]: () => Promise<void>;
  /** The lease's ID, a 64-bit integer written in decimal as in etcd's JSON API. */
  readonly id: string;
  readonly #send: Send<T>;
  readonly #storeEnded: AbortSignal;

  /** @internal */
  constructor(id: string, send: Send<T>, storeEnded: AbortSignal) {
    this.#storeEnded = storeEnded;
    this.id = id;
    this.#send = send;
    bindMethods(this);
    bindDispose(this, () =>
      this.revoke().catch((error) => {
        if (!(error instanceof LeaseNotFoundError)) throw error;
      }),
    );
  }

  /** Renews the lease once and returns its new time to live in seconds. */
  async keepAlive(options: CallOptions = {}): Promise<number> {
    const reply = await this.#send(encode.keepAlive(this.id), options);
    reply.bigint();
    const ttl = Number(reply.bigint());
    if (ttl <= 0) throw this.#notFound();
    return ttl;
  }

  /**
   * Keeps renewing the lease each time a third of its time to live has passed. The promise resolves when `signal` is
   * aborted, and it rejects if a renewal fails or the store is closed.
   */
  async keepAliveUntil(signal: AbortSignal): Promise<void> {
    if (typeof signal?.aborted !== "boolean") throw invalidArgument("signal", "an AbortSignal", signal);
    while (!signal.aborted) {
      try {
        const delay = ((await this.keepAlive({ signal })) * 1000) / 3;
        await sleep(delay, [signal, this.#storeEnded]);
      } catch (error) {
        if (!signal.aborted) throw error;
      }
    }
  }

  /** Returns the lease's remaining time and its keys. */
  async timeToLive(options: CallOptions = {}): Promise<LeaseStatus<T>> {
    const reply = await this.#send(encode.timeToLive(this.id), options);
    reply.bigint();
    const ttl = Math.max(0, Number(reply.bigint()));
    const grantedTtl = reply.integer();
    if (grantedTtl === 0) throw this.#notFound();
    return { ttl, grantedTtl, keys: reply.list(() => reply.data()) };
  }

  /** Ends the lease, deleting all of its keys in one revision. */
  async revoke(options: CallOptions = {}): Promise<void> {
    await this.#send(encode.revoke(this.id), options);
  }

  #notFound(): LeaseNotFoundError {
    return new LeaseNotFoundError(`lease ${this.id} has expired or been revoked`);
  }
}
