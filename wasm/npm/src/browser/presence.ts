import { holdLock } from "./locks.ts";
import { clientName, newClientId, type StoreNames, type ToClient } from "./protocol.ts";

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
   * Takes the locks, and then calls `checkStore` while the store can't be destroyed unnoticed. If the page leaves
   * meanwhile, `isPresent` stays false.
   */
  async arrive(checkStore: () => Promise<void>): Promise<void> {
    const { signal } = this.#ended;
    const onStolen = () => this.#state === "gone" || this.#listener.destroyed();

    try {
      await Promise.all([
        holdLock(clientName(this.client), "exclusive", signal),
        holdLock(this.#names.openLock, "shared", signal, onStolen),
      ]);
      await checkStore();
    } catch (error) {
      if (this.#state !== "gone") throw error;
    }
    if (this.#state === "arriving") this.#state = "present";
  }

  /**
   * Notes that the page is entering the back/forward cache. The locks and the channel are left to the browser, so that
   * the owner still gets the calls from the page's own listeners of `pagehide`.
   */
  leave(): void {
    this.#state = "gone";
  }

  /** Releases the locks, and closes the channel. */
  end(): void {
    this.leave();
    this.#ended.abort();
    this.channel.close();
  }
}
