import { type Connect, type Connection, nextId } from "./connection.ts";
import { isWatchResponse } from "./decode.ts";
import { CANCEL, type Call, encode, NEXT } from "./encode.ts";
import { realEnvironment } from "./environment.ts";
import { LeaseNotFoundError, OutcomeUnknownError, UnavailableError } from "./errors.ts";
import { sleep } from "./waits.ts";

/** Receives the replies to a watch. */
export interface Subscriber {
  /** Returns the call that starts the watch, or that resumes it at another node. */
  call(): Uint8Array;
  /** Gets each reply. All but the last are watch responses. */
  reply(reply: Uint8Array): void;
  /** The watch has ended without a last reply: with an error, or because the client was closed. */
  end(error?: Error): void;
}

export interface Subscription {
  /** Acknowledges one watch response, so that the node may send another. */
  next(): void;
  cancel(): void;
}

interface PendingCall extends Call {
  resolve(reply: Uint8Array): void;
  reject(error: unknown): void;
}

/** How long the node keeps a hold that isn't renewed, as `longHold` in server/core/holds.go. */
const HOLD_MS = 5 * 60_000;

/** How long the node keeps the revision of a read that might be part of a loop, as `shortHold` there. */
const SHORT_HOLD_MS = 5000;

/** How long `close` waits for locks to be released. Their functions may hang, or may be waiting for `close`. */
const CLOSE_GRACE_MS = 1000;

/** Matches replies with calls, and decides what becomes of a call whose reply is lost. */
export class Client {
  #connection!: Connection;
  #lastId = 0;
  readonly #calls = new Map<number, PendingCall>();
  readonly #watches = new Map<number, Subscriber>();
  /** The holds to restore on the next node, by the ID of their reader. */
  readonly #holds = new Map<number, { revision: () => number | undefined; expires: number }>();
  /** The oldest revision that `noteRead` has recently been given. */
  #recentRead = { revision: 0, expires: 0 };
  readonly #end = new AbortController();
  /** Aborted once the client is closed or has failed, with the error for new calls. */
  readonly ended = this.#end.signal;
  /** Whether the connection has ended, so that no reply can arrive. */
  #isDisconnected = false;
  #absence = new AbortController();
  readonly #delaysOfClose = new Set<Promise<unknown>>();
  /** What has ended the client, unless that was `close`. */
  failure: Error | undefined;
  #closed: Promise<void> | undefined;
  /** Called when no call is pending any more. */
  #onIdle: (() => void) | undefined;

  static async connect(connect: Connect): Promise<Client> {
    const client = new Client();
    client.#connection = await connect({
      reply: (id, reply) => client.#receive(id, reply),
      reset: (cause) => client.#reset(cause),
      stall: (error) => client.#abandonCalls(error),
      leave: (reason) => {
        const absence = client.#absence;
        client.#absence = new AbortController();
        absence.abort(new LeaseNotFoundError(reason));
      },
      fail: (error) => {
        client.failure = error;
        client.#disconnect(error);
        client.#end.abort(error);
        client.#abandonCalls(error);
        client.#endWatches(error);
      },
    });
    return client;
  }

  /** Is aborted once the store can no longer see this client, and so might give its current locks to others. */
  get absent(): AbortSignal {
    return this.#absence.signal;
  }

  /** Sends a call, and returns its reply, which may contain an error. */
  call({ bytes, isRepeatable }: Call, signal?: AbortSignal): Promise<Uint8Array> {
    let abort = () => {};
    const reply = new Promise<Uint8Array>((resolve, reject) => {
      throwIfAborted(signal);
      throwIfAborted(this.ended);
      const id = this.#send({ bytes, isRepeatable, resolve, reject });
      abort = () => this.#abandon(id, signal?.reason);
      signal?.addEventListener("abort", abort);
    });
    return signal ? reply.finally(() => signal.removeEventListener("abort", abort)) : reply;
  }

  /** Is like `call`, for one that is harmless to repeat, and works until `close` has ended the connection. */
  callWhileClosing({ bytes }: Call): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#isDisconnected) reject(this.ended.reason);
      else this.#send({ bytes, isRepeatable: true, resolve, reject });
    });
  }

  /** Repeats a call until it has a reply, even after `close`. It only waits for the first attempt, and never throws. */
  async cleanUp(call: Call): Promise<void> {
    if (this.#isDisconnected) this.#connection.sendAfterClose?.(call.bytes);
    else await this.callWhileClosing(call).catch(() => void this.cleanUp(call));
  }

  /** Keeps the connection open for `cleanUp` until `work` has settled, or for CLOSE_GRACE_MS after `close`. */
  delayClose<Result>(work: Promise<Result>): Promise<Result> {
    this.#delaysOfClose.add(work);
    return work.finally(() => this.#delaysOfClose.delete(work));
  }

  /** Starts a watch. It throws if the client is closed. */
  watch(subscriber: Subscriber): Subscription {
    throwIfAborted(this.ended);
    const id = this.#newId();
    this.#connection.send(id, subscriber.call());
    this.#watches.set(id, subscriber);
    return {
      next: () => void (this.#watches.has(id) && this.#connection.send(id, NEXT)),
      cancel: () => void (this.#watches.delete(id) && this.#connection.send(id, CANCEL)),
    };
  }

  /**
   * Starts or renews a reader's hold, which keeps a revision readable even if another node takes over. `revision`
   * returns undefined until the reader has chosen one, which holds the current revision.
   */
  hold(reader: number, revision: () => number | undefined, signal?: AbortSignal): Promise<Uint8Array> {
    this.#forgetExpiredHolds();
    this.#holds.set(reader, { revision, expires: realEnvironment.Date.now() + HOLD_MS });
    return this.call(encode.hold(reader, revision()), signal);
  }

  release(reader: number): void {
    this.#holds.delete(reader);
    this.call(encode.release(reader)).catch(() => {}); // the hold also expires by itself
  }

  /** Notes a read after which the node holds its revision unasked. The next node wouldn't know about that hold. */
  noteRead(revision: number): void {
    const now = realEnvironment.Date.now();
    if (revision <= this.#recentRead.revision || this.#recentRead.expires <= now)
      this.#recentRead = { revision, expires: now + SHORT_HOLD_MS };
  }

  /** Refuses new calls, waits for the pending ones, ends all watches, and closes the connection. A failure rejects it. */
  close(): Promise<void> {
    this.#end.abort(new UnavailableError("the store is closed"));
    this.#closed ??= this.#closeWhenIdle();
    return this.#closed;
  }

  async #closeWhenIdle(): Promise<void> {
    if (this.#delaysOfClose.size > 0) {
      const settled = new AbortController();
      void Promise.allSettled(this.#delaysOfClose).then(() => settled.abort());
      await sleep(CLOSE_GRACE_MS, [settled.signal]);
    }
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
      if (this.#calls.size === 0) resolve();
    });

    this.#disconnect(this.ended.reason);
    this.#endWatches();
    await this.#connection.close(
      this.#delaysOfClose.size > 0 ? Promise.allSettled(this.#delaysOfClose) : undefined,
    );
    if (this.failure) throw this.failure;
  }

  #disconnect(cause: Error): void {
    this.#isDisconnected = true;
    this.#absence.abort(cause);
  }

  /** Returns the ID of the call. */
  #send(call: PendingCall): number {
    const id = this.#newId();
    this.#calls.set(id, call);
    this.#connection.send(id, call.bytes);
    return id;
  }

  #newId(): number {
    do this.#lastId = nextId(this.#lastId);
    while (this.#calls.has(this.#lastId) || this.#watches.has(this.#lastId));
    return this.#lastId;
  }

  #receive(id: number, reply: Uint8Array): void {
    const subscriber = this.#watches.get(id);
    if (subscriber && !isWatchResponse(reply)) this.#watches.delete(id);
    subscriber?.reply(reply);
    this.#take(id)?.resolve(reply);
  }

  /** Removes a pending call, and returns it. */
  #take(id: number): PendingCall | undefined {
    const call = this.#calls.get(id);
    if (this.#calls.delete(id) && this.#calls.size === 0) this.#onIdle?.();
    return call;
  }

  /** Gives up waiting for the reply to a call that has been sent. */
  #abandon(id: number, cause: unknown): void {
    const call = this.#take(id);
    if (call?.isRepeatable) call.reject(cause);
    else call?.reject(outcomeUnknown(cause));
  }

  #abandonCalls(cause: Error): void {
    for (const id of this.#calls.keys()) this.#abandon(id, cause);
  }

  #endWatches(error?: Error): void {
    const subscribers = [...this.#watches.values()];
    this.#watches.clear();
    for (const subscriber of subscribers) subscriber.end(error);
  }

  /** An abandoned iterator never releases its hold. */
  #forgetExpiredHolds(): void {
    const now = realEnvironment.Date.now();
    for (const [reader, { expires }] of this.#holds) if (expires <= now) this.#holds.delete(reader);
  }

  #reset(cause?: Error): void {
    this.#forgetExpiredHolds();
    for (const [reader, { revision }] of this.#holds) {
      this.#connection.send(this.#newId(), encode.hold(reader, revision()).bytes);
    }
    if (this.#recentRead.expires > realEnvironment.Date.now()) {
      const reader = randomId();
      this.#connection.send(this.#newId(), encode.hold(reader, this.#recentRead.revision).bytes);
      realEnvironment.setTimeout(() => this.release(reader), SHORT_HOLD_MS);
    }
    for (const [id, subscriber] of this.#watches) this.#connection.send(id, subscriber.call());
    for (const [id, call] of this.#calls) {
      if (call.isRepeatable || !cause) this.#connection.send(id, call.bytes);
      else this.#abandon(id, cause);
    }
  }
}

/** Returns 32 random bits, for an ID that must differ from those of the other tabs. */
export function randomId(): number {
  const bytes = new Uint8Array(4);
  realEnvironment.crypto.getRandomValues(bytes);
  return new DataView(bytes.buffer).getUint32(0);
}

/** Returns the ID for the lease of a `ttl`. The caller chooses it, because its puts have to name the lease. */
export function randomLeaseId(): string {
  return String((BigInt(randomId()) << 31n) ^ BigInt(randomId()));
}

/** The signals of jsdom 20, which Jest 29 uses, lack this method. */
export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw signal.reason;
}

function outcomeUnknown(cause: unknown): OutcomeUnknownError {
  const reason = (cause as Error | undefined)?.message ?? String(cause);
  return new OutcomeUnknownError(`the write may have taken effect: ${reason}`, { cause });
}
