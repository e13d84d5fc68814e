import { readFileSync } from "node:fs";
import { encodeCommand, type ServiceName } from "../src/engine/protocol.ts";
import "../engine/wasm_exec.js";

/** Go is from wasm_exec.js, and castaway is the entry point that the engine registers. */
const scope = globalThis as unknown as {
  Go: new () => {
    argv: string[];
    importObject: WebAssembly.Imports;
    run(instance: WebAssembly.Instance): void;
  };
  castaway: (command: string) => string;
};

const module = new WebAssembly.Module(readFileSync(new URL("../engine/castaway.wasm", import.meta.url)));

/** Starts a service of the site's engine in this thread, and returns the function that executes a command. */
export function startEngine<C, R>(service: ServiceName): (command: C) => R {
  const go = new scope.Go();
  go.argv.push(service);
  go.run(new WebAssembly.Instance(module, go.importObject));
  const serve = scope.castaway;
  return (command) => JSON.parse(serve(encodeCommand(command)));
}
