// The entry castaway/test: etcd within the process of a test. See docs/javascript/testing.md.

import { globalClock } from "./clock.ts";
import { Engine } from "./engine.ts";
import { checkInteger, checkKeys, clusterConfig, copyOptions, type FaultOptions } from "./options.ts";
import { Cluster, Server } from "./server.ts";

export type { Report } from "./protocol.ts";
export { type Outcome, type RunOptions, type RunResult, run, SeedError } from "./run.ts";
export type { ClientOptions, Cluster, Server } from "./server.ts";

/** Options for `startNode`. */
export interface NodeOptions {
  /**
   * Also serves gRPC and HTTP on this port of 127.0.0.1, or on a free port if it is 0. Additional members use the
   * following ports.
   */
  port?: number;
}

/** Options for `startCluster`. */
export interface ClusterOptions extends NodeOptions, FaultOptions {
  /** Determines the cluster's delays and random faults. The default is 0. */
  seed?: number;
}

/**
 * Starts a single in-memory, etcd-compatible node without faults. Connect to it with `new Etcd3(node.options())`.
 *
 * The node captures the global timers when you call this function, so install any fake timers first. With fake timers,
 * it responds without any time passing, and leases expire when the test advances the clock.
 */
export async function startNode(options: NodeOptions = {}): Promise<Server> {
  checkKeys(options, ["port"]);
  const { port } = options;
  return new Server(await Engine.start(globalClock(), 0)).start(undefined, port);
}

/**
 * Starts a simulated cluster with etcd's timeouts and resolves once it has a leader. Random faults are off by default,
 * but you can inject your own with `cluster.do`. The cluster captures the global timers when you call this function, so
 * install any fake timers first.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkKeys(options, ["members", "seed", "randomFaults", "with", "without", "port"]);
  const { seed, port, ...faults } = copyOptions(options);
  const config = clusterConfig(faults, checkInteger("seed", seed ?? 0, 0));
  return new Cluster(await Engine.start(globalClock(), config.seed), config.seed).start(config, port);
}
