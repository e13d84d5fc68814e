// A store with several handles, in which a test decides when time passes, messages arrive, and the owner changes.
import { readFileSync } from "node:fs";
import path from "node:path";
import { createClock } from "@sinonjs/fake-timers";
import type { Connection, Listener } from "../../src/connection.ts";
import { type Disk, diskOf, FileError } from "../../src/disk.ts";
import { Engine } from "../../src/engine.ts";
import { realEnvironment } from "../../src/environment.ts";
import { UnavailableError } from "../../src/errors.ts";
import { nodeOptions } from "../../src/options.ts";
import { type Caller, Router } from "../../src/router.ts";
import { Store } from "../../src/store.ts";

const module = new WebAssembly.Module(readFileSync(new URL("../../modules/node.wasm", import.meta.url)));

/** A handle's connection. Its messages keep their order, as they do between tabs. */
export class Link {
  /** How many more messages get through. */
  allowance = Infinity;
  listener!: Listener;
  isOpen = true;
  readonly #world: World;
  #router: Router;
  #queue: (() => void)[] = [];
  #caller = this.#newCaller();

  constructor(world: World) {
    this.#world = world;
    this.#router = world.router;
  }

  connection(listener: Listener): Connection {
    this.listener = listener;
    return {
      send: (id, call) => this.#queue.push(() => this.#router.send(this.#caller, id, call)),
      close: async () => this.end(),
      sendAfterClose: (call) => this.#world.router.sendOwnCall(call),
    };
  }

  /** Delivers one message if it may, and reports whether it has. */
  deliver(): boolean {
    if (!this.isOpen || this.allowance === 0 || this.#queue.length === 0) return false;
    this.allowance--;
    this.#queue.shift()?.();
    return true;
  }

  /** Loses the messages that are on their way, and starts a new session. */
  reset(): void {
    this.#router.cancelWatches(this.#caller);
    this.#router = this.#world.router;
    this.#queue = [];
    this.#caller = this.#newCaller();
    if (this.isOpen) this.listener.reset(new UnavailableError("the owner is gone"));
  }

  end(): void {
    this.isOpen = false;
    this.#router.cancelWatches(this.#caller);
  }

  #newCaller(): Caller {
    const queue = this.#queue; // which a reset abandons
    return { watches: new Map(), reply: (id, reply) => queue.push(() => this.listener.reply(id, reply)) };
  }
}

let numWorlds = 0;

export class World {
  readonly clock = createClock(Date.UTC(2030, 0));
  router!: Router;
  readonly #links: Link[] = [];
  readonly #disk = memoryDisk();
  readonly #realEnvironment = { ...realEnvironment };
  /** Keeps the turns of a run that has failed from blocking the next one. */
  readonly #number = ++numWorlds;
  #engine: Engine | undefined;

  /** Replaces the package's time and randomness until it is disposed. */
  constructor() {
    const { clock } = this;
    let seed = 1;
    const randomByte = () => {
      seed = (seed * 48271) % (2 ** 31 - 1);
      return seed >> 8;
    };
    Object.assign(realEnvironment, {
      performance: { now: () => clock.now - Date.UTC(2030, 0) },
      Date: clock.Date,
      setTimeout: clock.setTimeout,
      clearTimeout: clock.clearTimeout,
      crypto: { getRandomValues: (bytes: Uint8Array) => bytes.set(bytes.map(randomByte)) },
    });
  }

  [Symbol.dispose](): void {
    this.#engine?.kill();
    Object.assign(realEnvironment, this.#realEnvironment);
  }

  /** Kills the node if there is one, and starts the next on the same files. */
  async startNode(freesLocks: boolean): Promise<void> {
    this.#engine?.kill();
    const options = { ...nodeOptions("/data", { history: Infinity }), freesLocks };
    const engine = new Engine(
      { options, disk: this.#disk },
      { reply: (id, reply) => this.router.reply(id, reply), fail: (error) => Promise.reject(error) },
    );
    await engine.load(module);
    await engine.open();

    this.#engine = engine;
    this.router = new Router(engine);
    for (const link of this.#links) link.reset();
  }

  /** Returns a new handle. Those with the same `process` take turns with each other. */
  async open(process: string): Promise<{ db: Store; link: Link }> {
    const link = new Link(this);
    this.#links.push(link);
    return {
      db: await Store.connect(`${process} ${this.#number}`, async (listener) => link.connection(listener)),
      link,
    };
  }

  /** Runs until nothing more can happen without time passing. */
  async settle(): Promise<void> {
    // The node may need a turn of the event loop to begin a call, and another to answer it.
    for (let idleTurns = 0; idleTurns < 3; idleTurns++) {
      await new Promise(setImmediate);
      for (const link of this.#links) while (link.deliver()) idleTurns = -1;
    }
  }

  /** Lets time pass, with a stop at each timer. */
  async pass(milliseconds: number): Promise<void> {
    let isOver = false;
    this.clock.setTimeout(() => (isOver = true), milliseconds);
    for (await this.settle(); !isOver; await this.settle()) this.clock.next();
  }

  /** Returns the result of a call, and lets as much time pass as that needs. */
  async finish<Result>(call: Promise<Result>): Promise<Result> {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    for (await this.settle(); !isSettled; await this.settle()) this.clock.next();
    return call;
  }
}

/** Returns a disk that keeps every write, and never makes the node wait. */
function memoryDisk(): Disk {
  type Entry = { bytes: Buffer } | "directory";
  const entries = new Map<string, Entry>([["/", "directory"]]);
  const opened = new Map<number, { bytes: Buffer }>();

  const find = (name: string): Entry => entries.get(name) ?? raise("ENOENT");
  const raise = (code: string): never => {
    throw new FileError(code);
  };
  const file = (id: number) => opened.get(id) as { bytes: Buffer };
  const truncate = (id: number, size: number) => {
    file(id).bytes = Buffer.concat([file(id).bytes], size);
  };

  return diskOf({
    traits: () => ({ inBrowser: true, keepsOpenFiles: false, hasBallast: false }),
    lock: (_, name) => void entries.set(name, { bytes: Buffer.alloc(0) }),
    stat(name) {
      const entry = find(name);
      const [size, mode] = entry === "directory" ? [0, 0o40700] : [entry.bytes.length, 0o100600];
      return { size, mode, dev: 0, ino: 0 };
    },
    list(name) {
      find(name);
      return [...entries.keys()].filter((p) => path.posix.dirname(p) === name).map((p) => path.basename(p));
    },
    open(id, name, purpose) {
      if (purpose === "create") entries.set(name, { bytes: Buffer.alloc(0) });
      opened.set(id, find(name) as { bytes: Buffer });
    },
    size: (id) => file(id).bytes.length,
    read: (id, buffer, at) => file(id).bytes.copy(buffer, 0, at),
    write(id, data, at) {
      if (at + data.length > file(id).bytes.length) truncate(id, at + data.length);
      file(id).bytes.set(data, at);
    },
    truncate,
    allocate() {},
    sync() {},
    close: (id) => void opened.delete(id),
    mkdir: (name) => void (entries.has(name) ? raise("EEXIST") : entries.set(name, "directory")),
    rename(from, to) {
      entries.set(to, find(from));
      entries.delete(from);
    },
    remove: (name) => void (entries.delete(name) || raise("ENOENT")),
    free: () => Infinity,
    sleep: async () => {},
    explain: (error) => error as FileError,
  });
}
