import { readFile } from "node:fs/promises";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import type { Environment } from "../environment.ts";
import { type GoProgram, startGo } from "../go.ts";
import { type Clock, seededRandom } from "./clock.ts";
import type { Command, Result } from "./protocol.ts";

/** Receives the output of an operation, each part in a turn of its own. */
export interface Receiver {
  onData?(data: Uint8Array): void;
  onEnd(result: Result): void;
}

/** An operation that has begun. Both methods do nothing once it has ended. */
export interface Operation {
  /** Passes data to a call or a socket. null ends the input. */
  write(data: Uint8Array | null): void;
  /** Ends the operation. Its receiver gets nothing more. */
  cancel(): void;
}

/** What wasm/etcd puts in its global object. */
interface Exports {
  begin(id: number, command: string): void;
  write(id: number, data: Uint8Array | null): void;
  cancel(id: number): void;
}

/** gRPC's status code for a server that can't be reached. */
export const UNAVAILABLE = 14;

/** The longest delay of a timer. */
const MAX_DELAY = 2 ** 31 - 1;

let compiled: Promise<WebAssembly.Module> | undefined;

/** An instance of the module wasm/etcd, which runs one node or cluster. */
export class Engine {
  /** Describes the crash of the module, if there was one. */
  crash?: string;
  /** The seed of `run` that this engine has served, once that has ended. Its clock no longer delivers anything. */
  endedSeed?: number;
  /** Undefined once the engine is closed, so that clients that are left behind don't keep its memory. */
  private program: GoProgram | undefined;
  private readonly operations = new Map<number, Receiver & { command: Command }>();
  private lastID = 0;
  private readonly deferred: (() => void)[] = [];
  /** The module's timers. They keep the process alive only while there are operations. */
  private readonly timers = new Set<NodeJS.Timeout>();

  private constructor(private readonly clock: Clock) {}

  /** Compiles the module, once for each process. */
  static load(): Promise<WebAssembly.Module> {
    compiled ??= readFile(new URL("../../modules/etcd.wasm.gz", import.meta.url))
      .catch((cause) => {
        const advice = 'if you bundle, keep "castaway" external; in a checkout, `make npm` builds it';
        throw new Error(`castaway/test: can't read its WebAssembly module; ${advice}`, { cause });
      })
      .then((bytes) => promisify(gunzip)(bytes, { chunkSize: 1 << 20 }))
      .then((bytes) => WebAssembly.compile(new Uint8Array(bytes)));
    return compiled;
  }

  /** Starts an instance. All that it does depends only on its operations, on the clock and on the seed. */
  static async start(clock: Clock, seed: number): Promise<Engine> {
    const engine = new Engine(clock);
    engine.program = await startGo(await Engine.load(), {
      environment: engine.environment(seed),
      globals: {
        onData: (id: number, data: Uint8Array) =>
          engine.defer(() => engine.operations.get(id)?.onData?.(data)),
        onEnd: (id: number, result: string) => engine.end(id, JSON.parse(result)),
      },
      onExit(error) {
        engine.crash = `Castaway has a bug, or is out of memory: ${error.message}`;
        engine.close();
      },
    });
    return engine;
  }

  private environment(seed: number): Environment {
    const { clock, timers } = this;
    const random = seededRandom(seed);
    return {
      performance: { now: () => clock.now() },
      // Go adds Date.now() − performance.now() to its monotonic clock, which must not be 0 and loses nanoseconds if it
      // is large. Its wall clock is new Date().
      Date: Object.assign(class extends Date {}, { now: () => clock.now() + 1 }) as DateConstructor,
      setTimeout: (callback, milliseconds) => {
        const timer = clock.setTimeout(() => {
          timers.delete(timer);
          callback();
        }, milliseconds);
        if (this.operations.size === 0) timer.unref?.();
        timers.add(timer);
        return timer;
      },
      clearTimeout(timer) {
        timers.delete(timer);
        clock.clearTimeout(timer);
      },
      // This decides the order of Go's maps and selects.
      crypto: { getRandomValues: (bytes) => bytes.set(bytes.map(() => random() * 256)) },
    };
  }

  /** The number of operations so far. */
  get numOperations(): number {
    return this.lastID;
  }

  get isClosed(): boolean {
    return this.program === undefined;
  }

  private get exports(): Exports | undefined {
    return this.program?.scope as Exports | undefined;
  }

  /** Begins an operation. */
  begin(command: Command, receiver: Receiver): Operation {
    this.checkSeed();
    const id = ++this.lastID;
    this.operations.set(id, { ...receiver, command });
    for (const timer of this.timers) timer.ref?.();
    if (this.isClosed) this.fail(id);
    this.exports?.begin(id, JSON.stringify(command));
    return {
      write: (data) => {
        if (data) this.checkSeed();
        // Go accepts only a Uint8Array of this realm. Under jsdom, a Buffer is not one.
        this.exports?.write(id, data && new Uint8Array(data.buffer, data.byteOffset, data.length));
      },
      cancel: () => {
        this.forget(id);
        this.exports?.cancel(id);
      },
    };
  }

  private checkSeed(): void {
    if (this.endedSeed === undefined) return;
    throw new Error(
      `castaway/test: this client belongs to the run with seed ${this.endedSeed}, which has ended: create a new one for each run`,
    );
  }

  /** Executes a command that has no data, and rejects if that fails. */
  async execute(command: Command): Promise<Result> {
    const result = await new Promise<Result>((onEnd) => this.begin(command, { onEnd }));
    if (result.code === 0) return result;
    throw new Error(`castaway/test: ${command.op === "exec" ? `${command.text}: ` : ""}${result.error}`);
  }

  private end(id: number, result: Result): void {
    this.defer(() => {
      const receiver = this.operations.get(id);
      this.forget(id);
      receiver?.onEnd(result);
    });
  }

  private fail(id: number): void {
    this.end(id, { code: UNAVAILABLE, error: this.crash ?? "the server has been closed" });
  }

  private forget(id: number): void {
    this.operations.delete(id);
    if (this.operations.size === 0) for (const timer of this.timers) timer.unref?.();
  }

  /**
   * Calls `callback` in a turn of its own, as if it were a message from a socket. Clients rely on that: they add a
   * listener for the next message in a promise callback of the previous one.
   */
  defer(callback: () => void): void {
    this.deferred.push(callback);
    this.clock.nextTurn(() => this.deferred.shift()?.());
  }

  /** Calls `callback` when Date.now() is `time`, and returns a function that cancels that. */
  atTime(time: number, callback: () => void): () => void {
    const timer = this.clock.setTimeout(callback, Math.min(Math.max(0, time - Date.now()), MAX_DELAY));
    return () => this.clock.clearTimeout(timer);
  }

  /** Lists the calls in flight on one line. */
  describeCalls(): string {
    const calls = [...this.operations.values()].flatMap(({ command: { call, client, member } }) =>
      call ? [`${call.method.split("/").at(-1)} from ${client} to S${member}`] : [],
    );
    return [...new Set(calls)].slice(0, 10).join(", ");
  }

  /** Drops the instance, and fails all operations. */
  close(): void {
    if (this.isClosed) return;
    this.program?.kill();
    this.program = undefined;
    for (const id of this.operations.keys()) this.fail(id);
  }
}
