// The worker in which the engine runs. It responds to each command with a frame.
import "../../engine/wasm_exec.js";
import type { StartMessage, WorkerMessage } from "./protocol";

/** Go's support code, as wasm_exec.js defines it. */
interface Go {
  importObject: WebAssembly.Imports;
  run(instance: WebAssembly.Instance): Promise<void>;
}

const scope = globalThis as unknown as {
  Go: new () => Go;
  castaway?: (command: string) => string;
};

function post(message: WorkerMessage): void {
  postMessage(message);
}

function reportFatal(error: unknown): void {
  post({ kind: "dead", reason: error instanceof Error ? error.message : String(error) });
}

/** Settles when the engine runs, or when it can't be started. */
let engineStarted: Promise<void> = Promise.resolve();
/** The module that this worker compiled, until it has been sent to the main thread. */
let unsentModule: WebAssembly.Module | undefined;

async function start({ engine }: StartMessage): Promise<void> {
  const precompiled = engine instanceof WebAssembly.Module;
  const module = precompiled ? engine : await compile(engine);
  if (!precompiled) unsentModule = module;
  const go = new scope.Go();
  const instance = await WebAssembly.instantiate(module, go.importObject);
  go.run(instance).then(() => reportFatal("it ended unexpectedly"), reportFatal);
  if (!scope.castaway) throw new Error("the engine did not register globalThis.castaway");
}

/** Compiles the engine while it is downloaded or unpacked. */
async function compile(engine: string | Blob): Promise<WebAssembly.Module> {
  const response = typeof engine === "string" ? await fetch(engine) : gunzip(engine);
  if (!response.ok) {
    throw new Error(`${new URL(response.url).pathname} could not be fetched (status ${response.status})`);
  }
  if (response.headers.get("Content-Type")?.startsWith("application/wasm")) {
    return WebAssembly.compileStreaming(response);
  }
  return WebAssembly.compile(await response.arrayBuffer());
}

function gunzip(file: Blob): Response {
  const stream = file.stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream, { headers: { "Content-Type": "application/wasm" } });
}

async function handleCommand(command: string): Promise<void> {
  await engineStarted;
  if (!scope.castaway) throw new Error("the engine is not running");
  if (unsentModule) post({ kind: "compiled", module: unsentModule });
  unsentModule = undefined;
  post({ kind: "frame", json: scope.castaway(command) });
}

addEventListener("message", ({ data }: MessageEvent<StartMessage | string>) => {
  if (typeof data === "string") {
    handleCommand(data).catch(reportFatal);
  } else {
    engineStarted = start(data);
    engineStarted.catch(() => {}); // each command reports the error
  }
});
