import { startService } from "./load";
import { encodeCommand, type Service, type WorkerMessage } from "./protocol";
import type { Command, Frame } from "./types";

/**
 * Runs the Go simulator as WebAssembly in a Web Worker.
 * Given another worker, it exchanges other commands C and responses R with it.
 */
export class WorkerEngine<C = Command, R = FrameUpdate> implements Service<C, R> {
  readonly #worker: Worker;
  /** The calls that await a response, oldest first. The worker responds in order. */
  readonly #pending: { resolve: (response: R) => void; reject: (error: Error) => void }[] = [];
  #fatalError: Error | null = null;

  constructor(worker = startService("lab")) {
    this.#worker = worker;
    this.#worker.onmessage = (event: MessageEvent<WorkerMessage>) => this.#onMessage(event.data);
    this.#worker.onerror = (event) => this.#fail(event.message || "its worker could not be started");
  }

  /** Sends `command` to the worker, and resolves with the simulator's response. */
  call(command: C): Promise<R> {
    if (this.#fatalError) return Promise.reject(this.#fatalError);
    return new Promise((resolve, reject) => {
      this.#pending.push({ resolve, reject });
      this.#worker.postMessage(encodeCommand(command));
    });
  }

  /** Terminates the worker. All pending and future calls are rejected. */
  stop(): void {
    this.#fail("it was stopped");
  }

  /**
   * Handles a message from the simulator's Web Worker: a response, or a fatal error.
   */
  #onMessage(message: WorkerMessage): void {
    switch (message.kind) {
      case "frame":
        this.#resolveNext(message.json);
        return;
      case "dead":
        this.#fail(message.reason);
        return;
    }
  }

  /** Resolves the oldest pending simulator call with the response encoded in `json`. */
  #resolveNext(json: string): void {
    const call = this.#pending.shift();
    try {
      call?.resolve(JSON.parse(json) as R);
    } catch {
      call?.reject(new Error("its response is not valid JSON"));
    }
  }

  /** Terminates the worker, and rejects all pending and future calls with `reason`. */
  #fail(reason: string): void {
    if (this.#fatalError) return;
    this.#fatalError = new Error(reason);
    this.#worker.terminate();
    for (const call of this.#pending.splice(0)) call.reject(this.#fatalError);
  }
}

/** The result of a command, and the fields of the frame that it has changed. */
export type FrameUpdate = Partial<Frame> & Pick<Frame, "result">;
