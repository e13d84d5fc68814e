// The Web Worker that runs the Go simulator (engine). It answers each command with the new simulation
// state.
import "../../engine/wasm_exec.js";
import type { StartMessage, WorkerMessage } from "./protocol";

/** The Go runtime's WebAssembly loader, defined by wasm_exec.js. */
interface Go {
  argv: string[];
  importObject: WebAssembly.Imports;
  run(instance: WebAssembly.Instance): Promise<void>;
}

/** The worker's globals: Go from wasm_exec.js, and castaway, the entry point that the engine registers. */
const scope = globalThis as unknown as {
  Go: new () => Go;
  castaway?: (command: string) => string;
};

function postToMainThread(message: WorkerMessage): void {
  postMessage(message);
}

/** Tells the main thread that the engine has stopped permanently because of `error`. */
function reportFatal(error: unknown): void {
  postToMainThread({ kind: "dead", reason: error instanceof Error ? error.message : String(error) });
}

let onStart: (message: StartMessage) => void;

/** Settles once the engine has started, or has failed to start. */
const engineStarted = new Promise<StartMessage>((resolve) => {
  onStart = resolve;
}).then(start);
engineStarted.catch(() => {}); // each command reports the error

async function start({ engine, args }: StartMessage): Promise<void> {
  const go = new scope.Go();
  go.argv.push(...args);
  const instance = await WebAssembly.instantiate(engine, go.importObject);
  go.run(instance).then(() => reportFatal("it ended unexpectedly"), reportFatal);
  if (!scope.castaway) throw new Error("the engine did not register globalThis.castaway");
}

/** Executes a JSON-encoded command in the engine, and posts the resulting frame to the main thread. */
async function handleCommand(command: string): Promise<void> {
  await engineStarted;
  if (!scope.castaway) throw new Error("the engine is not running");
  postToMainThread({ kind: "frame", json: scope.castaway(command) });
}

addEventListener("message", ({ data }: MessageEvent<StartMessage | string>) => {
  if (typeof data === "string") handleCommand(data).catch(reportFatal);
  else onStart(data);
});
