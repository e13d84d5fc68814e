// The calls of WASI that Go's runtime makes in a library without files, arguments, or timers.
import type { Environment } from "./environment.ts";

const BAD_DESCRIPTOR = 8;
const REAL_TIME = 0;

/** WebAssembly has 4 GiB of memory at most. Below the limit, fewer collections are worth the space. */
const VARIABLES = ["GOGC=200\0", "GOMEMLIMIT=2GiB\0"];

/** The limit for the output that is kept for a crash report, in characters. */
const MAX_OUTPUT = 8192;

/** The system of one instance of a module. */
export class System {
  /** What the instance has written to its standard error. */
  output = "";
  /** Must be set before the instance runs. */
  memory!: WebAssembly.Memory;
  #bytes = new Uint8Array();
  #view = new DataView(this.#bytes.buffer);
  readonly #environment: Environment;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** The instance's memory. The result is valid until that grows. */
  get bytes(): Uint8Array<ArrayBuffer> {
    this.#followGrowth();
    return this.#bytes;
  }

  /** Returns a part of the memory without copying it. WebAssembly passes large addresses as negative numbers. */
  at(address: number, size: number): Uint8Array<ArrayBuffer> {
    return this.bytes.subarray(address >>> 0, (address >>> 0) + size);
  }

  /** Returns the functions that a module imports from WASI. */
  imports(module: WebAssembly.Module): WebAssembly.ModuleImports {
    const { Date: HostDate, performance, crypto } = this.#environment;
    const names = WebAssembly.Module.imports(module).map(({ name }) => name);
    return {
      ...Object.fromEntries(names.map((name) => [name, () => BAD_DESCRIPTOR])),
      args_sizes_get: (count: number, size: number) => this.#store(count, 0) || this.#store(size, 0),
      environ_sizes_get: (count: number, size: number) =>
        this.#store(count, VARIABLES.length) || this.#store(size, VARIABLES.join("").length),
      environ_get: (pointers: number, text: number) => {
        this.bytes.set(new TextEncoder().encode(VARIABLES.join("")), text);
        for (const i of VARIABLES.keys())
          this.#store(pointers + 4 * i, text + VARIABLES.slice(0, i).join("").length);
        return 0;
      },
      sched_yield: () => 0,
      poll_oneoff: (_: number, __: number, ___: number, count: number) => this.#store(count, 0),
      clock_time_get: (clock: number, _: bigint, result: number) => {
        // Go refuses a monotonic time of 0.
        const nanoseconds = 1e6 * (clock === REAL_TIME ? new HostDate().getTime() : performance.now() + 1);
        return this.#store(result, nanoseconds) || this.#store(result + 4, nanoseconds / 2 ** 32);
      },
      random_get: (address: number, size: number) => {
        crypto.getRandomValues(this.at(address, size));
        return 0;
      },
      fd_write: (_: number, buffers: number, __: number, written: number) => {
        const text = this.at(this.#load(buffers), this.#load(buffers + 4));
        if (this.output.length < MAX_OUTPUT) this.output += new TextDecoder().decode(text);
        return this.#store(written, text.length);
      },
      proc_exit(status: number) {
        throw new Error(`it has exited with status ${status}`);
      },
    };
  }

  #load(address: number): number {
    this.#followGrowth();
    return this.#view.getUint32(address >>> 0, true);
  }

  /** Stores the low 32 bits of a number, and returns WASI's code for success. */
  #store(address: number, value: number): 0 {
    this.#followGrowth();
    this.#view.setUint32(address >>> 0, value, true);
    return 0;
  }

  /** When the memory grows, its old buffer becomes empty. */
  #followGrowth(): void {
    if (this.#bytes.length > 0) return;
    this.#bytes = new Uint8Array(this.memory.buffer);
    this.#view = new DataView(this.memory.buffer);
  }
}
