// Lets a part of the test crash like a process. JavaScript code only runs when something calls it back, so an instance
// stops for good once its timers no longer fire and its gRPC calls no longer respond.

import { AsyncLocalStorage } from "node:async_hooks";
import type { Engine, Operation } from "./engine.ts";

/** Promises and timers inherit the instance of the code that creates them. */
const storage = new AsyncLocalStorage<Instance>();

/** Returns the instance that the calling code belongs to, or undefined for the test's own code. */
export function currentInstance(): Instance | undefined {
  return storage.getStore();
}

/** Returns a function that calls `callback` as part of an instance, unless the instance is dead by then. */
export function bindTo<A extends unknown[]>(
  instance: Instance | undefined,
  callback: (...args: A) => void,
): (...args: A) => void {
  if (!instance) return callback;
  return (...args) => {
    if (!instance.isDead) storage.run(instance, callback, ...args);
  };
}

/** One execution of a process's function, with everything that it has started. */
export class Instance {
  isDead = false;
  /** Functions that cancel the instance's calls in flight. */
  readonly calls = new Set<() => void>();
  private readonly operation: Operation;

  /** `restart` is called after a crash and its downtime. */
  constructor(engine: Engine, restart: () => void) {
    this.operation = engine.begin(
      { op: "process" },
      { onData: () => this.die(), onEnd: ({ code }) => code === 0 && restart() },
    );
  }

  /** Lets the instance crash at the calls of a client, and cuts that client off when it does. */
  addClient(name: string): void {
    this.operation.write(Buffer.from(name));
  }

  /** Ends the instance without a restart. */
  kill(): void {
    this.die();
    this.operation.cancel();
  }

  private die(): void {
    this.isDead = true;
    for (const cancel of this.calls) cancel();
    this.calls.clear();
  }
}

/** The processes of one seed. */
export class Processes {
  /** Whether the test has started a process. */
  isUsed = false;
  /** The first misuse of a process. It ends the run without a verdict. */
  mistake?: Error;

  constructor(private readonly engine: Engine) {}

  /** Calls `main` in a new instance, and again after each crash. The first instance to finish settles the promise. */
  start<T>(main: () => T): Promise<Awaited<T>> {
    this.isUsed = true;
    if (currentInstance())
      return this.refuse("cluster.process was called inside a process. Start each process from the test");

    return new Promise((resolve, reject) => {
      let hasResolved = false;
      const startInstance = async () => {
        const instance = new Instance(this.engine, startInstance);
        try {
          const result = await storage.run(instance, async () => main());
          if (instance.isDead) return;
          hasResolved = true;
          resolve(result);
        } catch (error) {
          if (instance.isDead) return;
          instance.kill();
          if (hasResolved) throw error; // an unhandled rejection fails the seed
          reject(error);
        }
      };
      void startInstance();
    });
  }

  /** Notes a mistake if the calling code is a live instance that uses a client which a real process couldn't have. */
  checkClient({ name, owner }: Client): void {
    const caller = currentInstance();
    if (!caller || caller.isDead) return;
    if (owner?.isDead) {
      this.noteMistake(
        `a process uses ${name}, the client of a crashed process. Is the client kept in a module's variable? ` +
          "Create a new client each time the process starts",
      );
    } else if (!owner && name !== RELIABLE) {
      this.noteMistake(
        `a process uses ${name}, whose options come from outside the process, so it could never crash. ` +
          "Create the client from the options that cluster.process passes to your function",
      );
    }
  }

  /** Ends the run because of a mistake in the test. The promise never settles, so the test can't swallow it. */
  refuse(text: string): Promise<never> {
    this.noteMistake(text);
    return new Promise(() => {});
  }

  private noteMistake(text: string): void {
    this.mistake ??= new Error(`castaway/test: ${text}`);
  }

  /** Stops tracking instances, because tracking slows down every promise. */
  stop(): void {
    storage.disable();
  }
}

/** The name that all clients of `reliableOptions` share. */
export const RELIABLE = "reliable";

/** Identifies the client that was created from one result of `options`. */
export interface Client {
  name: string;
  /** The instance that asked for the options, if any. The client dies with it. */
  owner: Instance | undefined;
  /** It is undefined outside `run`. */
  processes: Processes | undefined;
}
