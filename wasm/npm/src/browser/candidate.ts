import { DamagedError, NoSpaceError, UnavailableError } from "../errors.ts";
import type { NodeOptions } from "../options.ts";
import { explainFailure, lacksSpace, NoStorageError, OUT_OF_SPACE, type StartedWorker } from "./errors.ts";
import { holdLock } from "./locks.ts";
import { PageNode } from "./page-node.ts";
import type { FromWorker, Join, ToClient, ToWorker } from "./protocol.ts";

/** The worker is loaded in advance, because it may no longer be available when the tab takes over. */
export interface CandidateSetup extends StartedWorker {
  directory: string;
  options: NodeOptions;
  module: Promise<WebAssembly.Module>;
}

export interface CandidateListener {
  /** The tab has become the owner. */
  elected(): void;
  /** A node in the page takes the client's calls from now on. */
  serveInPage(node: PageNode): void;
  /** Takes a reply of the node in the page. */
  reply(id: number, reply: Uint8Array): void;
  /** No node runs in the page, and a call without a reply was not executed. The result joins the next node. */
  endInPage(): Join;
  /** Takes a message of the node in the worker. */
  message(message: ToClient): void;
  /** The worker has answered a probe, or has carried out file operations. */
  alive(): void;
  /** The node in the page has failed, but a new one can start. */
  restart(reason: string): void;
  /** The worker can't be loaded, or the node can't start or has failed. */
  fail(error: Error): void;
}

/** How long an owner that resigns waits for its node to close. Acknowledged writes don't depend on that. */
const CLOSE_TIMEOUT_MS = 15_000;

/** One place in the queue for a store's lock, with the worker and the node that run once it is granted. */
export class Candidate {
  readonly #setup: CandidateSetup;
  readonly #listener: CandidateListener;
  readonly #ended = new AbortController();
  /** The node in the page, from the election until it has closed. */
  #pageNode: PageNode | undefined;
  #isOwner = false;
  #hasOpenedFiles = false;
  #closed: Promise<Error | undefined> | undefined;
  #onStopped: (error: Error | undefined) => void;

  constructor({ options, ...setup }: CandidateSetup, listener: CandidateListener) {
    const { worker, failure, module } = setup;
    this.#setup = { ...setup, options: { ...options, dir: "/data" } };
    this.#listener = listener;
    this.#onStopped = (error) => error && listener.fail(error);
    module.then((module) => this.postMessage({ type: "module", module })).catch(listener.fail);
    worker.onmessage = ({ data }: MessageEvent<FromWorker>) => this.#receive(data);
    void failure.then((error) => this.#ended.signal.aborted || this.#onStopped(error));
  }

  get isOwner(): boolean {
    return this.#isOwner;
  }

  get hasOpenedFiles(): boolean {
    return this.#hasOpenedFiles;
  }

  /** Waits for the lock, and then starts the node. */
  enqueue(lock: string): void {
    const { signal } = this.#ended;
    holdLock(lock, "exclusive", signal).then(
      () => {
        if (signal.aborted) return;
        this.#isOwner = true;
        this.#listener.elected();
        this.postMessage({ type: "start", directory: this.#setup.directory });
        this.#startInPage();
      },
      (error) => signal.aborted || this.#listener.fail(error),
    );
  }

  postMessage(message: ToWorker): void {
    this.#setup.worker.postMessage(message);
  }

  /** Closes the node if it runs, and releases the lock. It resolves to the error of closing, if there is one. */
  resign(): Promise<Error | undefined> {
    this.#closed ??= new Promise((resolve) => {
      const timeout = new UnavailableError("the store's worker did not respond, and was terminated");
      const timer = setTimeout(() => this.#onStopped(timeout), CLOSE_TIMEOUT_MS);
      this.#onStopped = (error) => {
        clearTimeout(timer);
        this.terminate();
        resolve(error);
      };
      // In the back/forward cache, the worker would keep the files from the next owner.
      const stopIfCached = (event: PageTransitionEvent) => event.persisted && this.#onStopped(undefined);
      addEventListener("pagehide", stopIfCached, { signal: this.#ended.signal });

      if (this.#pageNode) this.#closeInPage(() => this.#onStopped(undefined));
      else if (this.#isOwner) this.postMessage({ type: "close" });
      else this.#onStopped(undefined);
    });
    return this.#closed;
  }

  /** Stops the node as a crash would, and releases the lock. */
  terminate(): void {
    this.#isOwner = false;
    // This comes first, or the page could answer a read after the next owner has taken a write.
    this.#pageNode?.kill();
    this.#pageNode = undefined;

    const { worker } = this.#setup;
    worker.onmessage = null;
    worker.terminate();
    this.#ended.abort();
  }

  #receive(message: FromWorker): void {
    if (message.type === "disk" || message.type === "probe") {
      this.#listener.alive();
      if (message.type === "disk") this.#pageNode?.receive(message);
    } else if (message.type === "opened") {
      this.#hasOpenedFiles = true;
      if (message.isForPage) this.#pageNode?.allowFiles(message.freesLocks);
      else this.#handOver();
    } else if (message.type === "shared") {
      this.#handOver();
    } else if (message.type === "stopped") {
      this.#onStopped(message.error && restoreError(message.error));
    } else {
      this.#listener.message(message);
    }
  }

  /** Starts a node while the worker opens the files, because it's too early to know whether the page may run one. */
  #startInPage(): void {
    const node = new PageNode(this.#setup.module, this.#setup.options, {
      post: (message) => this.postMessage(message),
      opened: () => this.#listener.serveInPage(node),
      reply: this.#listener.reply,
      handOver: () => this.#handOver(),
      fail: (error, wasOpen) => {
        if (wasOpen && lacksSpace(error) && !this.#closed) {
          this.terminate();
          this.#listener.restart(OUT_OF_SPACE);
        } else {
          this.#onStopped(explainFailure(error));
        }
      },
    });
    this.#pageNode = node;
  }

  /** Moves the node to the worker, unless it is there or is being closed. */
  #handOver(): void {
    if (this.#closed) return;
    this.#closeInPage((join) => this.postMessage({ type: "serve", options: this.#setup.options, join }));
  }

  /** Closes the node in the page, and then calls back unless that fails. A second call replaces the callback. */
  #closeInPage(onClosed: (join: Join) => void): void {
    this.#pageNode?.close(() => {
      this.#pageNode = undefined;
      onClosed(this.#listener.endInPage());
    });
  }
}

function restoreError({ name, message }: { name: string; message: string }): Error {
  const classes: Record<string, new (message: string) => Error> = {
    DamagedError,
    NoSpaceError,
    NoStorageError,
  };
  return new (classes[name] ?? UnavailableError)(message);
}
