import { deferred } from "../deferred.ts";
import { CallKind } from "../encode.ts";
import { Engine } from "../engine.ts";
import type { NodeOptions } from "../options.ts";
import { type DiskMessage, MAX_WEIGHT_IN_PAGE, type ToWorker } from "./protocol.ts";

export interface PageNodeListener {
  /** Sends a message to the worker. */
  post(message: ToWorker): void;
  /** The node takes calls from now on. */
  opened(): void;
  reply(id: number, reply: Uint8Array): void;
  /** The node can't run in the page, or is about to outgrow it. The listener must call `close`. */
  handOver(): void;
  /** The node has stopped by itself, and may have left files open. */
  fail(error: Error, wasOpen: boolean): void;
}

/** A node that runs in the page for the owner's own client, and has the worker carry out its file operations. */
export class PageNode {
  readonly #listener: PageNodeListener;
  /** The engine reads these when it opens the files. */
  readonly #options: NodeOptions;
  readonly #engine: Engine;
  #state: "starting" | "open" | "closing" | "ended" = "starting";
  /** Resolves if the worker has opened the files for this node. Until then, the node has not touched them. */
  readonly #filesAllowed = deferred<void>();
  #hasFiles = false;
  #lastBatch = 0;
  /** The callbacks that wait for the results of file operations, by the ID of their batch. */
  readonly #batches = new Map<number, (results: Uint8Array) => void>();
  /** The sizes of the calls without any reply by their IDs, and their sum. */
  readonly #unanswered = new Map<number, number>();
  #unansweredBytes = 0;
  /** Is set by `close`, after which the node ignores new calls. */
  #onClosed: (() => void) | undefined;

  constructor(module: Promise<WebAssembly.Module>, options: NodeOptions, listener: PageNodeListener) {
    this.#listener = listener;
    this.#options = { ...options };
    this.#engine = new Engine(
      { options: this.#options, disk: (operations) => this.#operate(operations) },
      { reply: (id, reply) => this.#reply(id, reply), fail: (error) => this.#fail(error) },
    );
    this.#start(module).catch((error) => this.#fail(error));
  }

  allowFiles(freesLocks: boolean): void {
    this.#options.freesLocks = freesLocks;
    this.#filesAllowed.resolve();
  }

  send(id: number, call: Uint8Array): void {
    if (this.#onClosed) return;
    if (this.#engine.storeWeight + 2 * (this.#unansweredBytes + call.length) > MAX_WEIGHT_IN_PAGE) {
      this.#listener.handOver();
      return;
    }

    if (call[0] !== CallKind.next && call[0] !== CallKind.cancel) {
      this.#unanswered.set(id, call.length);
      this.#unansweredBytes += call.length;
    }
    this.#engine.send(id, call);
  }

  /** Asks the worker for a sign of life, since that is all that this node waits for. */
  probe(): void {
    this.#listener.post({ type: "probe" });
  }

  /** Takes the results of file operations. */
  receive({ id, bytes }: DiskMessage): void {
    this.#batches.get(id)?.(bytes);
    this.#batches.delete(id);
  }

  /**
   * Answers the calls that have begun, ignores later ones, and closes the files. It then calls `onClosed`, or else the
   * listener's `fail`. A second call replaces the callback.
   */
  close(onClosed: () => void): void {
    this.#onClosed = onClosed;
    if (this.#hasFiles) {
      this.#closeIfIdle();
    } else {
      this.kill();
      onClosed();
    }
  }

  /** Stops the node at once. The listener is not called again. */
  kill(): void {
    this.#state = "ended";
    this.#engine.kill();
  }

  async #start(module: Promise<WebAssembly.Module>): Promise<void> {
    // Starting Go's runtime blocks the page, which a store that is too large for it must not pay for.
    const [compiled] = await Promise.all([module, this.#filesAllowed.promise]);
    try {
      await this.#engine.load(compiled);
    } catch {
      // A Content Security Policy can forbid WebAssembly only in the page. If the worker fails too, it reports why.
      if (this.#state === "starting") this.#listener.handOver();
      return;
    }

    if (this.#state === "ended") return;
    this.#hasFiles = true;
    await this.#engine.open();
    if (this.#state !== "starting") return;

    this.#state = "open";
    this.#listener.post({ type: "recovered" });
    if (this.#onClosed) this.#closeIfIdle();
    else this.#listener.opened();
  }

  #operate(operations: Uint8Array): Promise<Uint8Array> {
    const id = ++this.#lastBatch;
    this.#listener.post({ type: "disk", id, bytes: operations });
    return new Promise((resolve) => this.#batches.set(id, resolve));
  }

  #reply(id: number, reply: Uint8Array): void {
    this.#unansweredBytes -= this.#unanswered.get(id) ?? 0;
    this.#unanswered.delete(id);
    this.#listener.reply(id, reply);
    if (this.#onClosed) this.#closeIfIdle();
  }

  #closeIfIdle(): void {
    if (this.#state !== "open" || this.#unanswered.size > 0) return;
    this.#state = "closing";
    this.#engine.close().then(
      () => this.#state === "closing" && this.#onClosed?.(),
      (error) => this.#fail(error),
    );
  }

  #fail(error: Error): void {
    if (this.#state === "ended") return;
    const wasOpen = this.#state !== "starting";
    this.kill();
    this.#listener.fail(error, wasOpen);
  }
}
