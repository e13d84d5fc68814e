import { keep, startWorker } from "./load";
import type { Report } from "./protocol";
import type { Command, Frame } from "./types";

/**
 * Executes commands and returns a frame for each. After a fatal error, every call rejects with that error.
 */
export interface Engine {
  call(command: Command): Promise<Frame>;
  stop(): void;
}

/** Encodes a command as JSON. The engine accepts only integers, but times computed from pixels have fractions. */
export function encodeCommand(command: Command): string {
  return JSON.stringify(command, (_, value) => (typeof value === "number" ? Math.trunc(value) : value));
}

/** The real engine: WebAssembly in a worker. Its frames contain only changes; see merge. */
export class WorkerEngine implements Engine {
  readonly #worker: Worker;
  readonly #waiting: { resolve: (frame: Frame) => void; reject: (error: Error) => void }[] = [];
  #dead: Error | null = null;

  constructor() {
    this.#worker = startWorker();
    this.#worker.onmessage = (event: MessageEvent<Report>) => this.#hear(event.data);
    this.#worker.onerror = (event) => this.#die(event.message || "its worker could not be started");
  }

  call(command: Command): Promise<Frame> {
    if (this.#dead) return Promise.reject(this.#dead);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#worker.postMessage(encodeCommand(command));
    });
  }

  stop(): void {
    this.#die("it was stopped");
  }

  #hear(report: Report): void {
    switch (report.kind) {
      case "compiled":
        keep(report.module);
        return;
      case "frame":
        this.#answer(report.json);
        return;
      case "dead":
        this.#die(report.reason);
        return;
    }
  }

  #answer(json: string): void {
    const asked = this.#waiting.shift();
    try {
      asked?.resolve(JSON.parse(json) as Frame);
    } catch {
      asked?.reject(new Error("its answer can't be read"));
    }
  }

  #die(reason: string): void {
    if (this.#dead) return;
    this.#dead = new Error(reason);
    this.#worker.terminate();
    for (const asked of this.#waiting.splice(0)) asked.reject(this.#dead);
  }
}
