import { checkFields, checkInteger, invalidArgument } from "./encode.ts";
import type { OpenOptions } from "./types.ts";

/** The options of the module, which wasm/node/options.go decodes. */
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
  /** Releases all locks at the start. Set it only if none of their holders can still exist. */
  freesLocks: boolean;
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
    freesLocks: false,
  };
}

/** Describes the options on which all who share a store must agree. */
export function formatOptions({ noSync, quota, history, keepAll, recent }: NodeOptions): string {
  const revisions = keepAll ? Infinity : history || (recent ? 0 : "not set");
  return `noSync: ${noSync}, quota: ${quota}, history: ${revisions}`;
}
