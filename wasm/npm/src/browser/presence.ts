import { holdLock } from "./locks.ts";
import { clientName, newClientId, openingLock, type StoreNames, type ToClient } from "./protocol.ts";

export interface PresenceListener {
  /** Takes a message from the owner. */
  message(message: ToClient): void;
  /** `destroy` has taken the store from its clients. */
  destroyed(): void;
}

/**
 * What others see of a client: an ID, and the channel and the Web Locks that go with it. A presence is only good until
 * its page enters the back/forward cache, where WebKit drops the page's locks and messages
 * (https://bugs.webkit.org/show_bug.cgi?id=283528). The page returns with a new ID, because the owner might still be
 * about to forget the old one.
 */
export class Presence {
  readonly client: string;
  readonly channel: BroadcastChannel;
  readonly #names: StoreNames;
  readonly #listener: PresenceListener;
  readonly #ended = new AbortController();
  readonly #opening = new AbortController();
  #state: "arriving" | "present" | "gone" = "arriving";

  constructor(names: StoreNames, listener: PresenceListener) {
    this.#names = names;
    this.#listener = listener;
    this.client = newClientId(names.channel);
    this.channel = new BroadcastChannel(clientName(this.client));
    this.channel.onmessage = ({ data }: MessageEvent<ToClient>) => listener.message(data);
  }

  /** Whether the client may join an owner, or become one. */
  get isPresent(): boolean {
    return this.#state === "present";
  }

  /**
   * Takes the locks, and then calls `checkStore` while the store can't be destroyed unnoticed. `isOpening` means that
   * the client has had no use of the store yet. If the page leaves meanwhile, `isPresent` stays false.
   */
  async arrive(isOpening: boolean, checkStore: () => Promise<void>): Promise<void> {
    const { signal } = this.#ended;
    const onStolen = () => this.#state === "gone" || this.#listener.destroyed();
    const holdClientLock = async () => {
      // In the other order, the client would briefly look like one that has been served.
      if (isOpening) await holdLock(openingLock(this.client), "exclusive", this.#opening.signal);
      await holdLock(clientName(this.client), "exclusive", signal);
    };

    try {
      await Promise.all([holdClientLock(), holdLock(this.#names.openLock, "shared", signal, onStolen)]);
      await checkStore();
    } catch (error) {
      if (this.#state !== "gone") throw error;
    }
    if (this.#state === "arriving") this.#state = "present";
  }

  /** Shows later owners that the client has been served, and so might hold one of the store's locks. */
  endOpening(): void {
    this.#opening.abort();
  }

  /**
   * Notes that the page is being unloaded or cached. The locks and the channel are left to the browser, so that the
   * owner still gets the calls from the page's own listeners of `pagehide`.
   */
  leave(): void {
    this.#state = "gone";
  }

  /** Releases the locks, and closes the channel. */
  end(): void {
    this.leave();
    this.#ended.abort();
    this.#opening.abort();
    this.channel.close();
  }
}
