// The messages between the main thread and the engine's worker.

/** What a worker of castaway.wasm does; see go doc ./wasm. */
export type ServiceName = "lab" | "search" | "many-runs" | "tables";

/** Executes commands C in order, and resolves with their responses R. After a fatal error, every call rejects. */
export interface Service<C, R> {
  call(command: C): Promise<R>;
  stop(): void;
}

/** Encodes a command as JSON. The engine accepts only integers, but times computed from pixels have fractions. */
export function encodeCommand(command: unknown): string {
  return JSON.stringify(command, (_, value) => (typeof value === "number" ? Math.trunc(value) : value));
}

/** Gives the worker its module. All other messages are commands as JSON, which may come before it. */
export interface StartMessage {
  engine: WebAssembly.Module;
  /** The command-line arguments of the module. */
  args: string[];
}

/** A message from the worker: the response to the oldest pending command, or a fatal error. */
export type WorkerMessage = { kind: "frame"; json: string } | { kind: "dead"; reason: string };

/** A message from unpacker.ts. */
export type UnpackerMessage =
  { kind: "bytes"; bytes: Uint8Array } | { kind: "end" } | { kind: "dead"; reason: string };
