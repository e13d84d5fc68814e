// The messages between the main thread and the engine's worker.

/**
 * The first message to the simulator's Web Worker. It supplies the WebAssembly as a compiled module, a URL
 * or a gzipped binary. All later messages are commands as JSON.
 */
export interface StartMessage {
  engine: WebAssembly.Module | string | Blob;
}

/**
 * A message from the worker: the response to the oldest pending command, or a fatal error. The compiled
 * module precedes the first response. The worker is silent until its first command, because the main thread
 * may not have a listener yet.
 */
export type WorkerMessage =
  | { kind: "frame"; json: string }
  | { kind: "compiled"; module: WebAssembly.Module }
  | { kind: "dead"; reason: string };
