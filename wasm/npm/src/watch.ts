/// <reference lib="esnext.disposable" preserve="true" />
import { bindDispose, bindMethods } from "./bind.ts";
import { type Client, type Subscription, throwIfAborted } from "./client.ts";
import { type Decoding, decodeError, decodeKeyValue, isWatchResponse, Reader } from "./decode.ts";
import { checkFields, checkInteger, copySpan, encode, toSpan } from "./encode.ts";
import type { Data, Keys, WatchEvent, WatchOptions } from "./types.ts";

/**
 * An async iterator over changes to the watched keys. It yields each change exactly once, in revision order.
 *
 * The watch is active by the time any later call on the store resolves. It ends when you leave the loop, call
 * `return()`, abort its signal, or close the store. Because unread events are only kept in the store's history, a
 * reader that falls behind a compaction gets a CompactedError.
 *
 * Unless you leave the loop, a watch never ends partway through a revision: once it has yielded one of a revision's
 * events, it yields the rest too. To resume, watch from `modRevision + 1` of the last event marked `endsRevision`.
 */
export class Watch<T extends Data = string> implements AsyncIterableIterator<WatchEvent<T>> {
  /** Calls `return`, for `await using`. */
  declare [Symbol.asyncDispose]: () => Promise<void>;
  readonly #subscription: Subscription;
  readonly #decode: Decoding<T>;
  readonly #signal: AbortSignal | undefined;
  /** The revision from which to resume, or 0 until it is known. */
  #nextRevision: number;
  /** The responses with unread events, oldest first. The events of each are reversed. */
  #unread: WatchEvent<T>[][] = [];
  /** Whether the reader has had some events of a revision, but not all. */
  #isWithinRevision = false;
  /** Set when no more events will arrive. The error is thrown once, after the unread events. */
  #end: { error: unknown } | undefined;
  readonly #waiting: (() => void)[] = [];

  /** @internal */
  constructor(client: Client, decode: Decoding<T>, keys: Keys, options: WatchOptions) {
    checkFields("options", options, ["from", "previous", "signal"]);
    throwIfAborted(options.signal);
    const span = copySpan(toSpan(keys));
    const previous = Boolean(options.previous);
    this.#decode = decode;
    this.#signal = options.signal;
    this.#nextRevision = options.from === undefined ? 0 : checkInteger("from", options.from, 1);
    this.#subscription = client.watch({
      call: () => encode.watch(span, this.#nextRevision, previous),
      reply: (reply) => (isWatchResponse(reply) ? this.#receive(reply) : this.#finish(decodeError(reply))),
      end: (error) => this.#finish(error),
    });
    this.#signal?.addEventListener("abort", this.#abort);
    bindMethods(this);
    bindDispose(this, () => this.return());
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<WatchEvent<T>, undefined>> {
    while (this.#unread.length === 0 && !this.#end) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    const value = this.#unread[0]?.pop();
    if (value) {
      this.#isWithinRevision = !value.endsRevision;
      if (this.#unread[0]?.length === 0) {
        this.#unread.shift();
        this.#subscription.next();
      }
      return { done: false, value };
    }
    const error = this.#end?.error;
    this.#end = { error: undefined };
    if (error !== undefined) throw error;
    return { done: true, value: undefined };
  }

  /** Ends the watch and discards its unread events, except for the rest of a partially read revision. */
  async return(): Promise<IteratorResult<WatchEvent<T>, undefined>> {
    this.#cancel(undefined);
    return { done: true, value: undefined };
  }

  readonly #abort = () => this.#cancel(this.#signal?.reason);

  #cancel(error: unknown): void {
    // The events are reversed, so the rest of the current revision begins at the last one that ends a revision.
    const events = this.#unread[0] ?? [];
    const rest = events.slice(events.findLastIndex((event) => event.endsRevision));
    this.#unread = this.#isWithinRevision ? [rest] : [];
    this.#finish(error);
  }

  #receive(reply: Uint8Array): void {
    const reader = new Reader(reply, (bytes) => bytes);
    const isCreated = reader.flag();
    const events = this.#decodeRevisions(reader.events()).reverse();

    // A response has whole revisions. One without events reports progress, except for the first.
    if (!isCreated || this.#nextRevision === 0) {
      this.#nextRevision = Math.max(this.#nextRevision, (events[0]?.modRevision ?? reader.revision) + 1);
    }
    if (events.length === 0) this.#subscription.next();
    else this.#unread.push(events);
    this.#wake();
  }

  /** Decodes the keys and values of events. If that fails, it ends the watch, and returns the revisions before. */
  #decodeRevisions(raw: WatchEvent<Uint8Array>[]): WatchEvent<T>[] {
    const events: WatchEvent<T>[] = [];
    try {
      for (const { previous, ...change } of raw) {
        const event: WatchEvent<T> = { ...change, ...decodeKeyValue(change, this.#decode) };
        if (previous) event.previous = decodeKeyValue(previous, this.#decode);
        events.push(event);
      }
    } catch (error) {
      this.#finish(error);
      events.length = events.findLastIndex((event) => event.endsRevision) + 1;
    }
    return events;
  }

  #finish(error: unknown): void {
    this.#end = { error };
    this.#subscription.cancel();
    this.#signal?.removeEventListener("abort", this.#abort);
    this.#wake();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
