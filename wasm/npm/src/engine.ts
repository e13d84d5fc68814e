// The host of wasm/node, whose comment explains how the two work together.
import type { Connection, Listener } from "./connection.ts";
import { decodeError } from "./decode.ts";
import type { Disk } from "./disk.ts";
import { CallKind, encodeOptions } from "./encode.ts";
import { type Environment, later, nextTurn, realEnvironment } from "./environment.ts";
import { UnavailableError } from "./errors.ts";
import type { NodeOptions } from "./options.ts";
import { Pacer } from "./pacer.ts";
import { pooledCopy } from "./pool.ts";
import { MAX_DELAY_MS } from "./waits.ts";
import { System } from "./wasi.ts";

export interface EngineOptions {
  options: NodeOptions;
  /** A store in memory needs none. */
  disk?: Disk;
  /** The size of the store's files, if they might be large. */
  fileBytes?: number;
  environment?: Environment;
}

export type EngineListener = Pick<Listener, "reply" | "fail">;

/** See wasm/node/exports_wasip1.go. */
interface Exports {
  memory: WebAssembly.Memory;
  _initialize(): void;
  reserve(size: number): number;
  storeWeight(): number;
  open(size: number): number;
  call(id: number, size: number): number;
  startJobs(): number;
  resume(lane: number, size: number): number;
  wake(): number;
}

/** The ID of the replies which say that the node has opened, and that it has stopped. */
const LIFECYCLE_ID = 0;

/** The module's memory never shrinks, so calls wait outside it while this many bytes of large ones have no reply. */
const MAX_UNANSWERED_BYTES = 32 << 20;
const LARGE_CALL_BYTES = 4096;

/** The sizes of the module's input buffer. It is only larger while it holds a large message. */
const MIN_INPUT_BYTES = 64 << 10;
const MAX_KEPT_INPUT_BYTES = 2 << 20;

/** Enough for any store in the page, even during an export. Pages that stay unused take no physical memory. */
const MIN_HEAP_BYTES = 64 << 20;
const PAGE_BYTES = 64 << 10;

type Message = [id: number, bytes: Uint8Array];

/** Runs the compiled node.wasm in this thread, and resolves once it has recovered its data. */
export async function startEngine(
  setup: EngineOptions & { module: WebAssembly.Module },
  listener: EngineListener,
): Promise<Connection> {
  const engine = new Engine(setup, listener);
  await engine.load(setup.module);
  await engine.open();
  return engine;
}

/** An instance of the module. It calls neither the listener nor the disk from within the module or from `send`. */
export class Engine implements Connection {
  /** The result of the export `storeWeight` when the store last used the disk. */
  storeWeight = 0;
  readonly #setup: EngineOptions;
  readonly #listener: EngineListener;
  readonly #environment: Environment;
  readonly #system: System;
  readonly #pacer: Pacer;
  #go!: Exports;
  #input = { address: 0, size: 0 };
  #state: "running" | "closing" | "stopped" = "running";
  /** Settles the promise of `open` or `close` with the next lifecycle reply. */
  #onLifecycle: ((error: Error | undefined) => void) | undefined;

  /** The calls that wait for MAX_UNANSWERED_BYTES. */
  #held: Message[] = [];
  /** The sizes of the large calls without a reply by their IDs, and their sum. */
  readonly #large = new Map<number, number>();
  #unansweredBytes = 0;

  /** What the module has asked for since the last flush: replies, file operations by lane, and a call of `startJobs`. */
  #replies: Message[] = [];
  #operations: Message[] = [];
  #hasJobs = false;
  #isFlushDue = false;
  #timer: unknown;
  /** When the timer fires. */
  #wakeTime = Infinity;
  #wakesNextTurn = false;

  constructor(setup: EngineOptions, listener: EngineListener) {
    this.#setup = setup;
    this.#listener = listener;
    this.#environment = setup.environment ?? realEnvironment;
    this.#system = new System(this.#environment);
    this.#pacer = new Pacer(this.#environment);
  }

  /** Instantiates the module and starts Go's runtime, without touching the disk. */
  async load(module: WebAssembly.Module): Promise<void> {
    const system = this.#system;
    const host = {
      reply: (id: number, address: number, size: number) =>
        void this.#replies.push([id >>> 0, pooledCopy(system.bytes, address >>> 0, size)]),
      operate: (lane: number, address: number, size: number) =>
        void this.#operations.push([lane, system.at(address, size).slice()]),
    };
    try {
      const instance = await WebAssembly.instantiate(module, {
        host,
        wasi_snapshot_preview1: system.imports(module),
      });
      this.#go = instance.exports as unknown as Exports;
      system.memory = this.#go.memory;
      // Go grows the memory in small steps, and V8 collects all its garbage after nearly every one.
      const heapBytes = Math.min(Math.max(MIN_HEAP_BYTES, 3 * (this.#setup.fileBytes ?? 0)), 1 << 30);
      system.memory.grow(Math.ceil(heapBytes / PAGE_BYTES));
      await new Promise<void>(nextTurn); // each of the two steps can take much of a page's time slice
      if (this.#state === "running") this.#go._initialize();
    } catch (cause) {
      throw new UnavailableError(`the WebAssembly module can't be started: ${cause}`, { cause });
    }
  }

  /** Resolves once the node has recovered its data. */
  open(): Promise<void> {
    const opened = this.#nextLifecycleReply();
    this.#enter(() => this.#go.open(this.#write(encodeOptions(this.#setup.options))));
    return opened;
  }

  send(id: number, call: Uint8Array): void {
    if (this.#state !== "running") return;
    const isCongested = this.#held.length > 0 || this.#unansweredBytes > MAX_UNANSWERED_BYTES;
    // If acknowledgements waited for the writes, a watch would stand still until its events are compacted.
    if (isCongested && call[0] !== CallKind.next) this.#held.push([id, call]);
    else this.#admit(id, call);
  }

  async close(): Promise<void> {
    if (this.#state !== "running") return;
    const closed = this.#nextLifecycleReply();
    this.send(LIFECYCLE_ID, Uint8Array.of(CallKind.close));
    this.#state = "closing";
    await closed;
  }

  /** Stops the node as a crash would. Nothing is called or settled afterwards. */
  kill(): void {
    this.#state = "stopped";
    this.#environment.clearTimeout(this.#timer as never);
  }

  #nextLifecycleReply(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#onLifecycle = (error) => (error ? reject(error) : resolve());
    });
  }

  #admit(id: number, call: Uint8Array): void {
    if (call.length >= LARGE_CALL_BYTES) {
      this.#large.set(id, call.length);
      this.#unansweredBytes += call.length;
    }
    this.#pacer.run(() => this.#enter(() => this.#go.call(id, this.#write(call))));
  }

  /** Copies the input of the next export into the module, and returns its size. */
  #write(bytes: Uint8Array): number {
    if (bytes.length > this.#input.size || this.#input.size > MAX_KEPT_INPUT_BYTES) {
      const size = Math.max(bytes.length, MIN_INPUT_BYTES);
      this.#input = { address: this.#go.reserve(size) >>> 0, size };
    }
    this.#system.bytes.set(bytes, this.#input.address);
    return bytes.length;
  }

  /** Calls an export of the module, and arranges for what that asks for. */
  #enter(callExport: () => number): void {
    if (this.#state === "stopped") return;
    try {
      const delay = callExport();
      if (delay < 0) this.#hasJobs = true;
      else this.#wakeAfter(delay);
    } catch (cause) {
      this.#crash(`the WebAssembly module has crashed: ${cause}\n${this.#system.output}`.trim(), cause);
    }

    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    later(this.#flush);
  }

  /** Arranges a call of `wake`, unless an earlier one is due anyway. Waking the module early does no harm. */
  #wakeAfter(delay: number): void {
    if (delay === 0) {
      if (!this.#wakesNextTurn) nextTurn(this.#wake);
      this.#wakesNextTurn = true;
      return;
    }

    const milliseconds = Math.min(Math.ceil(delay), MAX_DELAY_MS);
    if (this.#pacer.now + milliseconds > this.#wakeTime - 2) return;
    this.#wakeTime = this.#pacer.now + milliseconds;
    this.#environment.clearTimeout(this.#timer as never);
    this.#timer = this.#environment.setTimeout(() => {
      this.#wakeTime = Infinity;
      this.#wake();
    }, milliseconds);
  }

  readonly #wake = () => {
    this.#wakesNextTurn = false;
    this.#pacer.run(() => this.#enter(this.#go.wake));
  };

  /** Runs in a microtask, so that the writes of one turn share a commit. */
  readonly #flush = () => {
    this.#isFlushDue = false;
    if (this.#hasJobs) {
      this.#hasJobs = false;
      this.#pacer.run(() => this.#enter(this.#go.startJobs));
    }
    if (this.#operations.length > 0) this.#startOperations();
    this.#deliverReplies();
    if (this.#held.length > 0) this.#admitHeld();
  };

  #startOperations(): void {
    for (const [lane, operations] of this.#operations.splice(0)) {
      if (this.#state === "stopped") return;
      this.#operate(lane, operations).catch((cause) => this.#crash(`the disk has failed: ${cause}`, cause));
    }
  }

  async #operate(lane: number, operations: Uint8Array): Promise<void> {
    const results = await (this.#setup.disk as Disk)(operations);
    this.#pacer.run(() =>
      this.#enter(() => {
        const delay = this.#go.resume(lane, this.#write(results));
        this.storeWeight = this.#go.storeWeight();
        return delay;
      }),
    );
  }

  #deliverReplies(): void {
    for (const [id, reply] of this.#replies.splice(0)) {
      if (this.#state === "stopped") return;
      if (id === LIFECYCLE_ID) {
        const error = decodeError(reply);
        if (error || this.#state === "closing") this.kill();
        this.#report(error);
        continue;
      }

      if (this.#large.size > 0) {
        this.#unansweredBytes -= this.#large.get(id) ?? 0;
        this.#large.delete(id);
      }
      this.#listener.reply(id, reply);
    }
  }

  #admitHeld(): void {
    let count = 0;
    for (const [id, call] of this.#held) {
      if (this.#unansweredBytes > MAX_UNANSWERED_BYTES) break;
      this.#admit(id, call);
      count++;
    }
    this.#held.splice(0, count);
  }

  #crash(message: string, cause: unknown): void {
    if (this.#state === "stopped") return;
    this.kill();
    later(() => this.#report(new UnavailableError(message, { cause })));
  }

  /** Tells whoever waits for it that the node has opened or stopped. If nobody does, an error is a failure. */
  #report(error: Error | undefined): void {
    const handler = this.#onLifecycle;
    this.#onLifecycle = undefined;
    if (handler) handler(error);
    else if (error) this.#listener.fail(error);
  }
}
