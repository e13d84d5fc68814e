import type { ClusterConfig } from "./protocol.ts";

/** Options for a simulated cluster. */
export interface FaultOptions {
  /** The number of members, from 1 to 9. The default is 3. */
  members?: number;
  /**
   * Whether to inject random faults, which are determined by the seed and continue until `waitForFaults` or `endFaults`
   * ends them. The default is true for `run` and false for `startCluster`.
   */
  randomFaults?: boolean;
  /** Turns off fault kinds that your program doesn't have to survive, such as "compaction". */
  without?: string[];
  /** Turns on fault kinds that are off by default: "key-deletion", "restore", "wipe", "replacement", or "overload". */
  with?: string[];
}

/** Returns `value`, or throws unless it is an integer in the given range. */
export function checkInteger(
  name: string,
  value: number,
  min: number,
  max = Number.MAX_SAFE_INTEGER,
): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  throw new RangeError(`castaway/test: ${name}: expected an integer ${range}, found ${value}`);
}

/** Throws if `options` has a key that is not listed. A misspelled option would silently test something else. */
export function checkKeys<T extends object>(options: T, keys: (keyof T & string)[]): void {
  const unknown = Object.keys(options).find((key) => !(keys as string[]).includes(key));
  if (unknown === undefined) return;
  throw new TypeError(`castaway/test: there is no option "${unknown}": expected one of ${keys.join(", ")}`);
}

/** Copies options and their arrays for use after an `await`, by which time the caller might have changed them. */
export function copyOptions<T extends object>(options: T): T {
  const entries = Object.entries(options ?? {});
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Array.isArray(value) ? [...value] : value]),
  ) as T;
}

/** Returns the configuration for a seed. The engine checks the rest of it. */
export function clusterConfig(
  { members = 3, randomFaults = false, with: further = [], without = [] }: FaultOptions,
  seed: number,
): ClusterConfig {
  const kinds = { with: further, without };
  for (const [name, list] of Object.entries(kinds)) {
    if (!Array.isArray(list)) throw new TypeError(`castaway/test: ${name}: expected an array of fault kinds`);
  }
  return { members: checkInteger("members", members, 1, 9), seed, faults: Boolean(randomFaults), ...kinds };
}
