// Runs the modules that are programs, built with GOOS=js: castaway/test and the Terminal's interpreter.
import { defineGo } from "../modules/go.js";
import { type Environment, realEnvironment } from "./environment.ts";

export interface GoOptions {
  /** What the program finds in its global object. */
  globals?: Record<string, unknown>;
  environment?: Environment;
  /** Called once if the program exits or crashes. The error has what it has written to its standard error. */
  onExit: (error: Error) => void;
}

export interface GoProgram {
  /** The program's global object, where it puts the functions that it exports. */
  scope: Record<string, unknown>;
  /** Stops the program at once: its timers are cleared, and it is never resumed. */
  kill(): void;
}

/** The limit for the output that is kept for a crash report, in characters. */
const MAX_OUTPUT = 8192;

/** Go passes a property's name for each access to an object. In browsers, decoding that natively costs far more. */
class NameDecoder extends TextDecoder {
  override decode(view: DataView<ArrayBuffer>): string {
    if (!(view instanceof DataView) || view.byteLength > 16) return super.decode(view);
    let text = "";
    for (let i = 0; i < view.byteLength; i++) {
      if (view.getUint8(i) > 127) return super.decode(view);
      text += String.fromCharCode(view.getUint8(i));
    }
    return text;
  }
}

/** Starts an instance of a module that Go has compiled, with a global object of its own. */
export async function startGo(module: WebAssembly.Module, options: GoOptions): Promise<GoProgram> {
  const environment = options.environment ?? realEnvironment;
  const timers = new Set<unknown>();
  let output = "";
  let isRunning = true;
  const clearTimeout = (timer: unknown) => timers.delete(timer) && environment.clearTimeout(timer as never);
  const kill = () => {
    isRunning = false;
    timers.forEach(clearTimeout);
  };
  const exit = (reason: string, cause?: unknown) => {
    if (!isRunning) return;
    kill();
    options.onExit(new Error(`${reason}\n${output}`.trim(), { cause }));
  };
  const scope: Record<string, unknown> = {
    ...{ Object, Array, Uint8Array, TextEncoder, TextDecoder: NameDecoder },
    ...environment,
    setTimeout(callback: () => void, milliseconds: number) {
      const timer = environment.setTimeout(() => timers.delete(timer) && callback(), milliseconds);
      timers.add(timer);
      return timer;
    },
    clearTimeout,
    fs: outputOnly((bytes) => {
      if (output.length < MAX_OUTPUT) output += new TextDecoder().decode(bytes);
    }),
    ...options.globals,
  };

  const go = new (defineGo(scope))();
  go.argv = ["castaway"];
  go.exit = (status) => exit(`the WebAssembly module has exited with status ${status}`);
  const instance = await WebAssembly.instantiate(module, go.importObject);

  // Every timer and callback enters the program here, and a crash would throw in whichever code has called it.
  const internals = go as unknown as { _resume(): void; _scheduledTimeouts: Map<number, unknown> };
  const resume = internals._resume.bind(go);
  internals._resume = () => {
    try {
      if (isRunning) resume();
    } catch (error) {
      exit(`the WebAssembly module has crashed: ${error}`, error);
    }
    // Otherwise a timer's callback would resume the program until that has acknowledged it.
    if (!isRunning) internals._scheduledTimeouts.clear();
  };

  go.run(instance).catch((error) => exit(`the WebAssembly module has crashed: ${error}`, error));
  return { scope, kill };
}

type WriteCallback = (error: null, written: number) => void;

/** Returns an `fs` for Go's os package that has no files, and passes the program's output to `print`. */
function outputOnly(print: (bytes: Uint8Array) => void): object {
  return {
    constants: { O_WRONLY: -1, O_RDWR: -1, O_CREAT: -1, O_TRUNC: -1, O_APPEND: -1, O_EXCL: -1 },
    open: (...args: unknown[]) => (args.at(-1) as (error: object) => void)({ code: "ENOSYS" }),
    writeSync: (_: number, bytes: Uint8Array) => print(bytes),
    write(_: number, bytes: Uint8Array, ...rest: unknown[]) {
      print(bytes);
      (rest.at(-1) as WriteCallback)(null, bytes.length);
    },
  };
}
