/// <reference lib="esnext.disposable" preserve="true" />
import { once } from "node:events";
import { type AddressInfo, createServer, type Server as Listener, type Socket } from "node:net";
import { Channel } from "./channel.ts";
import type { Engine } from "./engine.ts";
import { currentInstance, type Processes, RELIABLE } from "./process.ts";
import type { ClusterConfig, Report } from "./protocol.ts";

/** Options for `new Etcd3(…)`. Other clients built on grpc-js can use `grpcOptions` as their channel options. */
export interface ClientOptions {
  hosts: string[];
  grpcOptions: {
    // biome-ignore lint/suspicious/noExplicitAny: the types of grpc-js differ between its versions
    channelFactoryOverride: (target: string, credentials: unknown, options?: object) => any;
    "grpc.keepalive_time_ms": number;
  };
}

/** Matches the address of a member that has no port. */
const IN_PROCESS_ADDRESS = /^s([1-9]\d?)\.castaway\.invalid:2379$/;

/** An etcd-compatible server inside the test's process. `startNode` returns one, and Cluster extends it. */
export class Server {
  /** The URL of each member. Without the `port` option, only clients created from `options()` can reach them. */
  readonly endpoints: string[] = [];
  /** The names that `options()` has given out. */
  protected readonly clients: string[] = [];
  private numClients = 0;
  private readonly listeners: Listener[] = [];
  private readonly sockets = new Set<Socket>();

  /** @internal */
  constructor(
    protected readonly engine: Engine,
    protected readonly processes?: Processes,
  ) {}

  /** @internal Starts a cluster, or without a configuration a node. It closes the server if that fails. */
  async start(cluster?: ClusterConfig, port?: number): Promise<this> {
    try {
      for (let member = 1; member <= (cluster?.members ?? 1); member++) {
        const address =
          port === undefined
            ? `s${member}.castaway.invalid:2379`
            : await this.listen(member, port && port + member - 1);
        this.endpoints.push(`http://${address}`);
      }
      const urls = this.endpoints;
      await this.engine.execute(cluster ? { op: "startCluster", cluster, urls } : { op: "startNode", urls });
      return this;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /**
   * Returns the options for a new client, as in `new Etcd3(server.options())`. The client connects to the members
   * without using a socket. In reports and `cluster.do`, clients are named c1, c2, and so on, with each call to
   * `options` and each connection to a port taking the next name.
   *
   * The options add a gRPC keep-alive, which pings the member after ten idle seconds to detect a dead connection. To
   * test your program's own keep-alive settings, take only `channelFactoryOverride` from `grpcOptions`.
   */
  options(): ClientOptions {
    const client = this.nextClientName();
    this.clients.push(client);
    currentInstance()?.addClient(client);
    return this.optionsFor(client);
  }

  protected optionsFor(name: string): ClientOptions {
    const client = { name, owner: currentInstance(), processes: this.processes };
    return {
      hosts: [...this.endpoints],
      grpcOptions: {
        channelFactoryOverride: (target, _credentials, options) =>
          new Channel(this.engine, client, this.memberAt(target), target, { ...options }),
        "grpc.keepalive_time_ms": 10_000,
      },
    };
  }

  private nextClientName(): string {
    return `c${++this.numClients}`;
  }

  /** Returns the number of the member at an address, or 0. */
  private memberAt(target: string): number {
    const address = target.replace(/^(https?:\/\/|dns:\/*)/, "");
    return (
      this.endpoints.indexOf(`http://${address}`) + 1 || Number(IN_PROCESS_ADDRESS.exec(address)?.[1] ?? 0)
    );
  }

  /** Serves a member on a port of the loopback interface, and returns its address. */
  private async listen(member: number, port: number): Promise<string> {
    const listener = createServer({ noDelay: true }, (socket) => {
      const operation = this.engine.begin(
        { op: "socket", client: this.nextClientName(), member },
        { onData: (data) => socket.write(data), onEnd: () => socket.destroySoon() },
      );
      this.sockets.add(socket);
      socket.on("data", (data: Buffer) => operation.write(data));
      socket.on("error", () => {}); // "close" follows
      socket.on("close", () => {
        this.sockets.delete(socket);
        operation.write(null);
      });
    });
    this.listeners.push(listener);
    await once(listener.listen(port, "127.0.0.1"), "listening");
    return `127.0.0.1:${(listener.address() as AddressInfo).port}`;
  }

  /**
   * Stops the server and discards its data, after which clients' calls fail with the gRPC code UNAVAILABLE. You can
   * await `close` without advancing fake timers.
   */
  async close(): Promise<void> {
    this.engine.close();
    for (const socket of this.sockets) socket.destroy();
    await Promise.all(
      this.listeners.splice(0).map((listener) => new Promise((resolve) => listener.close(resolve))),
    );
  }

  /** Calls `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** A simulated cluster. Its requests and methods take time, so any fake timers must advance while you await them. */
export class Cluster extends Server {
  /** @internal Counts the calls of `eventually` that haven't settled. */
  numPendingChecks = 0;

  /** @internal */
  constructor(
    engine: Engine,
    /** Determines the cluster's delays and random faults. */
    readonly seed: number,
    processes?: Processes,
  ) {
    super(engine, processes);
  }

  /**
   * Runs `main` as a simulated process that can crash and restart. `main` receives the options for a new client. This
   * method only works inside `run`.
   *
   * The "program-crash" fault can crash the process at any request or watch event. From then on, the instance's timers
   * don't fire and its clients neither send nor receive anything, so not even a `finally` block runs. `main` is then
   * called again, either before or after the old leases have expired.
   *
   * The promise resolves when an instance of `main` first returns. As in Node, the process lives on in its timers and
   * watches, so it can still crash if it keeps using etcd. If `main` throws, the process ends without a restart and the
   * promise rejects. If the promise has already resolved, the error fails the run.
   *
   * A crash doesn't reset memory, so create the program's state and clients inside `main`. The test can still wake a
   * crashed instance through a shared promise or event emitter, although that instance's clients stay cut off.
   *
   * `main` can call `cluster.options()` for each additional client. If a process uses a client from the test or from
   * before a crash, `run` rejects with an explanation. The exception is the test's `reliableOptions()` client, which
   * any process can use. Only check the state from the latest call to `main`.
   */
  async process<T>(main: (options: ClientOptions) => T): Promise<Awaited<T>> {
    if (!this.processes)
      throw new Error("castaway/test: cluster.process needs virtual time, so use it inside run");
    if (typeof main !== "function")
      return this.processes.refuse(
        "cluster.process needs a function that it can call again after each crash",
      );
    return this.processes.start(() => main(this.options()));
  }

  /**
   * Executes a scenario action, either now or when an event occurs, and rejects if the action is invalid. An action
   * that's impossible at that moment is skipped, with a warning at the end. If a fault is always skipped or its event
   * never occurs, the run counts as untested. Here are some example actions:
   *
   *     isolate leader                          partition the leader from the others
   *     heal                                    end all partitions
   *     crash S2                                cut a member's power until it is restarted
   *     partition client c1                     block all data between a client and the members
   *     disconnect c1                           close a client's connections
   *     compact                                 compact the store up to the current revision
   *     when op-arrived of txn drop response    the next transaction takes effect, but its client gets an error
   */
  async do(action: string): Promise<void> {
    await this.engine.execute({ op: "exec", text: action, clients: this.clients });
  }

  /**
   * Revokes a lease as if it hadn't been kept alive, or does nothing if the lease doesn't exist. It rejects if the
   * cluster stays unavailable for about ten seconds.
   */
  async expireLease(id: string | bigint): Promise<void> {
    await this.engine.execute({ op: "expireLease", text: `${id}` });
  }

  /**
   * Returns the options for a client that random faults don't affect, which is useful for setting up a test and
   * checking the results. Each of its requests waits until the cluster has a quorum and then takes effect exactly once.
   */
  reliableOptions(): ClientOptions {
    return this.optionsFor(RELIABLE);
  }

  /**
   * Waits until one minute after the first request, then ends the random faults. It waits longer if an outage that is
   * meant to outlast a long lease is still in progress. Permanent faults such as "silent-member" stay in effect,
   * because a correct program should recover in spite of them.
   */
  async waitForFaults(): Promise<void> {
    await this.engine.execute({ op: "waitForFaults" });
  }

  /**
   * Checks that the program recovers from the faults. After calling `waitForFaults`, it calls `check` every 100 ms
   * until the check passes. An attempt fails if it throws, returns `false`, or takes ten seconds. If `check` is still
   * failing after `limit` milliseconds, the promise rejects with the last error.
   */
  async eventually(limit: number, check: () => unknown): Promise<void> {
    this.numPendingChecks++;
    try {
      await this.waitForFaults();
      await retry(limit, check);
    } finally {
      this.numPendingChecks--;
    }
  }

  /** Ends all faults now, including permanent ones. The cluster and clients might need a few seconds to recover. */
  async endFaults(): Promise<void> {
    await this.engine.execute({ op: "endFaults" });
  }

  /**
   * Checks the run so far and returns a report. It rejects if no client has sent a request or if a fault passed to `do`
   * never happened. It also rejects if the cluster violated one of etcd's guarantees, which would be a bug in Castaway.
   * You can await `check` without advancing fake timers.
   */
  async check(): Promise<Report> {
    const report = await this.report();
    if (report.problem) throw new Error(`castaway/test: ${report.problem}`);
    if (report.warning) console.warn(`castaway/test: ${report.warning}`);
    return report;
  }

  /** @internal */
  async report(): Promise<Report> {
    return (await this.engine.execute({ op: "check" })).report as Report;
  }
}

/** Implements `eventually` once the faults have ended. */
async function retry(limit: number, check: () => unknown): Promise<void> {
  for (const began = Date.now(); ; await new Promise((resolve) => setTimeout(resolve, 100))) {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const timeout = new Promise((_, reject) => {
      timer = setTimeout(() => reject(new Error("castaway/test: eventually: the check timed out")), 10_000);
    });
    try {
      const result = await Promise.race([check(), timeout]);
      if (result === false) throw new Error("castaway/test: eventually: the check returned false");
      return;
    } catch (error) {
      if (!(Date.now() - began < limit)) throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}
