// The worker in which the engine runs. It responds to each command with a frame.
import "../../engine/wasm_exec.js";
import type { Report, Start } from "./protocol";

/** Go's support code, as wasm_exec.js defines it. */
interface Go {
  importObject: WebAssembly.Imports;
  run(instance: WebAssembly.Instance): Promise<void>;
}

const scope = globalThis as unknown as {
  Go: new () => Go;
  castaway?: (command: string) => string;
};

function report(message: Report): void {
  postMessage(message);
}

function dead(error: unknown): void {
  report({ kind: "dead", reason: error instanceof Error ? error.message : String(error) });
}

/** Settles when the engine runs, or when it can't be started. */
let running: Promise<void> = Promise.resolve();
/** The module that this worker compiled, until it has been sent to the main thread. */
let compiled: WebAssembly.Module | undefined;

async function start({ engine }: Start): Promise<void> {
  const ready = engine instanceof WebAssembly.Module;
  const module = ready ? engine : await compile(engine);
  if (!ready) compiled = module;
  const go = new scope.Go();
  const instance = await WebAssembly.instantiate(module, go.importObject);
  go.run(instance).then(() => dead("it ended unexpectedly"), dead);
  if (!scope.castaway) throw new Error("the engine does not offer its function");
}

/** Compiles the engine while it is downloaded or unpacked. */
async function compile(engine: string | Blob): Promise<WebAssembly.Module> {
  const response = typeof engine === "string" ? await fetch(engine) : unpack(engine);
  if (!response.ok) {
    throw new Error(`${new URL(response.url).pathname} could not be fetched (status ${response.status})`);
  }
  if (response.headers.get("Content-Type")?.startsWith("application/wasm")) {
    return WebAssembly.compileStreaming(response);
  }
  return WebAssembly.compile(await response.arrayBuffer());
}

function unpack(file: Blob): Response {
  const stream = file.stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream, { headers: { "Content-Type": "application/wasm" } });
}

async function answer(command: string): Promise<void> {
  await running;
  if (!scope.castaway) throw new Error("the engine is not running");
  if (compiled) report({ kind: "compiled", module: compiled });
  compiled = undefined;
  report({ kind: "frame", json: scope.castaway(command) });
}

addEventListener("message", ({ data }: MessageEvent<Start | string>) => {
  if (typeof data === "string") {
    answer(data).catch(dead);
  } else {
    running = start(data);
    running.catch(() => {}); // each command reports the error
  }
});
