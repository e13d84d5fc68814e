import { DamagedError, NoSpaceError, UnavailableError } from "../errors.ts";
import { BUNDLER_ADVICE, NoStorageError } from "./errors.ts";
import { holdLock } from "./locks.ts";
import type { FromWorker, Start, ToClient, ToWorker } from "./protocol.ts";

export interface CandidateListener {
  /** The tab has become the owner. The result starts its worker. */
  elected(): Start;
  message(message: ToClient): void;
  /** The worker can't be loaded, or the node can't start or has failed. */
  fail(error: Error): void;
}

/** How long an owner that resigns waits for its node to close. Acknowledged writes don't depend on that. */
const CLOSE_TIMEOUT_MS = 15_000;

/** One place in the queue for a store's lock, with the worker that runs the node once it is granted. */
export class Candidate {
  readonly #worker: Worker;
  readonly #listener: CandidateListener;
  readonly #ended = new AbortController();
  #isOwner = false;
  #hasOpenedFiles = false;
  #closed: Promise<Error | undefined> | undefined;
  #onStopped: (error: Error | undefined) => void;

  /** The worker is loaded in advance, because it may no longer be available when the tab takes over. */
  constructor(worker: Worker, listener: CandidateListener) {
    this.#worker = worker;
    this.#listener = listener;
    this.#onStopped = (error) => error && listener.fail(error);
    worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
      if (data.type === "recovering") this.#hasOpenedFiles = true;
      else if (data.type !== "stopped") listener.message(data);
      else this.#onStopped(data.error && restoreError(data.error));
    };
    worker.onerror = ({ message }) => {
      const reason =
        message ??
        `its script can't be loaded; check its URL and the Content Security Policy; ${BUNDLER_ADVICE}`;
      this.#onStopped(new UnavailableError(`the store's worker has failed: ${reason}`));
    };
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
        this.postMessage(this.#listener.elected());
      },
      (error) => signal.aborted || this.#listener.fail(error),
    );
  }

  postMessage(message: ToWorker): void {
    this.#worker.postMessage(message);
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
      if (this.#isOwner) this.postMessage({ type: "close" });
      else this.#onStopped(undefined);
    });
    return this.#closed;
  }

  /** Stops the node as a crash would, and releases the lock. */
  terminate(): void {
    this.#isOwner = false;
    this.#worker.onmessage = null;
    this.#worker.onerror = null;
    this.#worker.terminate();
    this.#ended.abort();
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
