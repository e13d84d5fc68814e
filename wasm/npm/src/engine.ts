import type { Connection, Listener } from "./connection.ts";
import { decodeError } from "./decode.ts";
import { CallKind, checkFields, checkInteger, invalidArgument } from "./encode.ts";
import { UnavailableError } from "./errors.ts";
import { HEADER_BYTES, writeMessage } from "./framing.ts";
import { type Environment, type GoProgram, realEnvironment, startGo } from "./go.ts";
import { pooledCopy } from "./pool.ts";
import type { OpenOptions } from "./types.ts";

/** The argument of the module, as `options` in wasm/node. */
export interface NodeOptions {
  /** The data directory, or "" to keep nothing. */
  dir: string;
  noSync: boolean;
  allowUnlocked: boolean;
  quota: number;
  /** The number of revisions to keep. If none of these three fields is set, the directory's own setting applies. */
  history: number;
  keepAll: boolean;
  recent: boolean;
}

/** A store of this size needs several times as much memory during a snapshot, and WebAssembly has 4 GiB. */
const MAX_QUOTA = 512 << 20;

/** The options of `open` that every host accepts. */
export const OPEN_OPTIONS = ["noSync", "quota", "history", "allowUnlocked", "persist"];

/** Validates the options of `open`, and fills in the defaults. */
export function nodeOptions(dir: string, options: OpenOptions): NodeOptions {
  checkFields("options", options, OPEN_OPTIONS);
  const { noSync = false, quota = 256 << 20, history, allowUnlocked, persist = true } = options;
  if (typeof noSync !== "boolean") throw invalidArgument("noSync", "true or false", noSync);
  if (typeof persist !== "boolean") throw invalidArgument("persist", "true or false", persist);
  if (checkInteger("quota", quota, 1) > MAX_QUOTA)
    throw invalidArgument("quota", `at most ${MAX_QUOTA}`, quota);
  const revisions = history === Infinity || history === undefined ? 0 : checkInteger("history", history);
  return {
    dir,
    noSync,
    allowUnlocked: allowUnlocked === true,
    quota,
    history: revisions,
    keepAll: history === Infinity,
    recent: history === 0,
  };
}

/** Describes the options on which all who share a store must agree. */
export function formatOptions({ noSync, quota, history, keepAll, recent }: NodeOptions): string {
  const revisions = keepAll ? Infinity : history || (recent ? 0 : "not set");
  return `noSync: ${noSync}, quota: ${quota}, history: ${revisions}`;
}

export interface EngineOptions {
  /** The compiled node.wasm. */
  module: WebAssembly.Module;
  options: NodeOptions;
  /** The host's `fs` and `process`, if it has them. */
  globals?: Record<string, unknown>;
  environment?: Environment;
}

/** The ID of the replies which say that the node has opened, and that it has stopped. */
const LIFECYCLE_ID = 0;

/**
 * A reply can come without a turn of the event loop, so a caller that polls would starve all timers and I/O. One batch
 * in this many waits for a turn.
 */
const BATCHES_PER_TURN = 1024;

/** The module's memory never shrinks, so calls wait outside it while this many bytes of large ones have no reply. */
const MAX_UNANSWERED_BYTES = 32 << 20;
const LARGE_CALL_BYTES = 4096;

type Message = [id: number, bytes: Uint8Array];

/** Runs a node in this thread, and resolves once it has recovered its data. It calls only `reply` and `fail`. */
export function startEngine(
  setup: EngineOptions,
  listener: Pick<Listener, "reply" | "fail">,
): Promise<Connection> {
  return new Engine(listener).start(setup);
}

/** Passes messages to and from the module in batches. It never calls the module or the listener from within Go. */
class Engine implements Connection {
  readonly #listener: Pick<Listener, "reply" | "fail">;
  #program: GoProgram | undefined;
  #calls: Message[] = [];
  /** The calls that wait for MAX_UNANSWERED_BYTES. */
  #held: Message[] = [];
  /** The sizes of the large calls without a reply by their IDs, and their sum. */
  readonly #large = new Map<number, number>();
  #unansweredBytes = 0;
  #replies: Message[] = [];
  #batches = 0;
  #hasStopped = false;
  /** Settles the promise of `start` or `close` with the next lifecycle reply. */
  #onLifecycle: ((error: Error | undefined) => void) | undefined;

  constructor(listener: Pick<Listener, "reply" | "fail">) {
    this.#listener = listener;
  }

  async start({ module, options, ...host }: EngineOptions): Promise<this> {
    const opened = this.#nextLifecycleReply();
    const started = startGo(module, {
      ...host,
      args: [JSON.stringify(options)],
      imports: (memory) => ({
        readInput: (address: number, capacity: number) => this.#writeCalls(memory(), address >>> 0, capacity),
        writeReply: (id: number, address: number, size: number) => {
          const reply = pooledCopy(new Uint8Array(memory(), address >>> 0, size));
          if (this.#replies.push([id >>> 0, reply]) === 1) later(() => this.#deliverReplies());
        },
      }),
      onExit: (cause) => later(() => this.#stop(new UnavailableError(cause.message, { cause }))),
    }).catch((cause) => {
      throw new UnavailableError(`the WebAssembly module can't be started: ${cause}`, { cause });
    });
    [this.#program] = await Promise.all([started, opened]);
    return this;
  }

  send(id: number, call: Uint8Array): void {
    if (this.#hasStopped) return;
    const isCongested = this.#held.length > 0 || this.#unansweredBytes > MAX_UNANSWERED_BYTES;
    // If acknowledgements waited for the writes, a watch would stand still until its events are compacted.
    if (isCongested && call[0] !== CallKind.next) this.#held.push([id, call]);
    else this.#enqueue(id, call);
  }

  #enqueue(id: number, call: Uint8Array): void {
    if (call.length >= LARGE_CALL_BYTES) {
      this.#large.set(id, call.length);
      this.#unansweredBytes += call.length;
    }
    if (this.#calls.push([id, call]) > 1) return;
    const wake = () => this.#program?.wake();
    if (++this.#batches % BATCHES_PER_TURN === 0) realEnvironment.setTimeout(wake, 0);
    else later(wake);
  }

  async close(): Promise<void> {
    if (this.#hasStopped) return;
    this.send(LIFECYCLE_ID, Uint8Array.of(CallKind.close));
    this.#hasStopped = true;
    await this.#nextLifecycleReply();
  }

  #nextLifecycleReply(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#onLifecycle = (error) => (error ? reject(error) : resolve());
    });
  }

  /** Implements readInput in wasm/node. */
  #writeCalls(memory: ArrayBuffer, address: number, capacity: number): number {
    const size = this.#calls.reduce((size, [, call]) => size + HEADER_BYTES + call.length, 0);
    if (size > capacity) return size;

    const bytes = new Uint8Array(memory, address);
    const view = new DataView(memory, address);
    let offset = 0;
    for (const [id, call] of this.#calls.splice(0)) offset = writeMessage(bytes, view, offset, id, call);
    return size;
  }

  #deliverReplies(): void {
    for (const [id, reply] of this.#replies.splice(0)) {
      if (id !== LIFECYCLE_ID) {
        this.#unansweredBytes -= this.#large.get(id) ?? 0;
        this.#large.delete(id);
        this.#listener.reply(id, reply);
        continue;
      }
      const error = decodeError(reply);
      if (error) this.#stop(error);
      else this.#takeLifecycleHandler()?.(undefined);
    }
    let count = 0;
    for (const [id, call] of this.#held) {
      if (this.#unansweredBytes > MAX_UNANSWERED_BYTES) break;
      this.#enqueue(id, call);
      count++;
    }
    this.#held.splice(0, count);
  }

  /** Reports the end of the node to whoever waits for it, or else as a failure. Only the first call has an effect. */
  #stop(error: Error): void {
    const handler = this.#takeLifecycleHandler();
    const isReported = this.#hasStopped;
    this.#hasStopped = true;
    if (handler) handler(error);
    else if (!isReported) this.#listener.fail(error);
  }

  #takeLifecycleHandler() {
    const handler = this.#onLifecycle;
    this.#onLifecycle = undefined;
    return handler;
  }
}

/** Like queueMicrotask, which fake timers may replace. */
function later(callback: () => void): void {
  void Promise.resolve().then(callback);
}
