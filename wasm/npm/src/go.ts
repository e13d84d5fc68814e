import { defineGo } from "../modules/go.js";
import { Timers } from "./timers.ts";
import { unfaked } from "./unfaked.ts";

/** The sources of time and randomness of a Go program. */
export interface Environment {
  performance: { now(): number };
  Date: DateConstructor;
  setTimeout(callback: () => void, milliseconds: number): unknown;
  clearTimeout(timer: never): void;
  crypto: { getRandomValues(bytes: Uint8Array<ArrayBuffer>): unknown };
}

const realPerformance = unfaked(globalThis, "performance");

/** Real time, whatever fake timers a test installs. */
export const realEnvironment: Environment = {
  performance: { now: realPerformance.now.bind(realPerformance) },
  Date: unfaked(globalThis, "Date"),
  setTimeout: unfaked(globalThis, "setTimeout").bind(globalThis),
  clearTimeout: unfaked(globalThis, "clearTimeout").bind(globalThis),
  crypto,
};

export interface GoOptions {
  args?: string[];
  /** What the program finds in its global object, such as `fs` and `process`. Without `fs`, it has no files. */
  globals?: Record<string, unknown>;
  environment?: Environment;
  /** Returns the functions that the program imports from "host". A buffer is valid until the memory grows. */
  imports?: (memory: () => ArrayBuffer) => WebAssembly.ModuleImports;
  /** Called once if the program exits or crashes. The error has what it has written to its standard error. */
  onExit: (error: Error) => void;
}

export interface GoProgram {
  /** The program's global object, where it puts the functions that it exports. */
  scope: Record<string, unknown>;
  /**
   * Calls the module's export `wake`, which may only make a goroutine runnable, and then runs the program until it is
   * idle. That is much cheaper than calling a function in `scope`. Never call it from within the program.
   */
  wake(): void;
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
  const timers = new Timers(environment);
  let output = "";
  let isRunning = true;
  const kill = () => {
    isRunning = false;
    timers.clearAll();
  };
  const exit = (reason: string, cause?: unknown) => {
    if (!isRunning) return;
    kill();
    options.onExit(new Error(`${reason}\n${output}`.trim(), { cause }));
  };
  const scope: Record<string, unknown> = {
    ...{ Object, Array, Uint8Array, TextEncoder, TextDecoder: NameDecoder },
    ...environment,
    setTimeout: timers.set.bind(timers),
    clearTimeout: timers.clear.bind(timers),
    ...options.globals,
  };
  scope.fs = withOutput(scope.fs as FileSystem | undefined, (bytes) => {
    if (output.length < MAX_OUTPUT) output += new TextDecoder().decode(bytes);
  });

  const go = new (defineGo(scope))();
  go.argv = ["castaway", ...(options.args ?? [])];
  go.exit = (status) => exit(`the WebAssembly module has exited with status ${status}`);
  const host = options.imports?.(() => (instance.exports.mem as WebAssembly.Memory).buffer) ?? {};
  const instance: WebAssembly.Instance = await WebAssembly.instantiate(module, { ...go.importObject, host });

  // Every timer and callback enters the program here, and a crash would throw in whichever code has called it.
  const internals = go as unknown as { _resume(): void; _scheduledTimeouts: Map<number, unknown> };
  const enter = (run: () => void) => {
    try {
      if (isRunning) run();
    } catch (error) {
      exit(`the WebAssembly module has crashed: ${error}`, error);
    }
    // Otherwise a timer's callback would resume the program until that has acknowledged it.
    if (!isRunning) internals._scheduledTimeouts.clear();
  };
  const resume = internals._resume.bind(go);
  internals._resume = () => enter(resume);
  const wake = () => {
    enter(instance.exports.wake as () => void);
    timers.reuseDuring(internals._resume);
  };

  go.run(instance).catch((error) => exit(`the WebAssembly module has crashed: ${error}`, error));
  return { scope, wake, kill };
}

/** The functions of Node's `fs` module that take a callback, as far as Go's os package needs them. */
export interface FileSystem {
  constants: object;
  write(fd: number, bytes: Uint8Array, ...rest: never[]): void;
}

type WriteCallback = (error: null, written: number) => void;

const noFiles = {
  constants: { O_WRONLY: -1, O_RDWR: -1, O_CREAT: -1, O_TRUNC: -1, O_APPEND: -1, O_EXCL: -1 },
  open: (...args: unknown[]) => (args.at(-1) as (error: object) => void)({ code: "ENOSYS" }),
  write() {},
};

/** Returns `fs` with the standard output and the standard error redirected to `print`. */
function withOutput(fs: FileSystem = noFiles, print: (bytes: Uint8Array) => void): object {
  return {
    __proto__: fs,
    writeSync: (_: number, bytes: Uint8Array) => print(bytes),
    write(fd: number, bytes: Uint8Array, ...rest: never[]) {
      if (fd > 2) return fs.write(fd, bytes, ...rest);
      print(bytes);
      (rest.at(-1) as unknown as WriteCallback)(null, bytes.length);
    },
  };
}
