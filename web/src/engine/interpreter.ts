// The interpreter of shell and etcdctl commands, terminal.wasm. It runs in the page, because it mostly waits.
import { startGo } from "../../../wasm/npm/src/go.ts";
import wasm from "../../engine/terminal.wasm?url";
import { loadModule } from "./load";
import type { Command, Message } from "./terminal-types";

/** The callbacks of an interpreter. They are never called from within one of its methods, or after stop. */
export interface InterpreterHost {
  onMessage(message: Message): void;
  /** Passes a call on to the node. */
  onCall?(id: number, call: Uint8Array): void;
  /** Reports that the interpreter has crashed. */
  onExit(error: Error): void;
}

export interface Interpreter {
  send(command: Command): void;
  /** Passes on a reply of the node. */
  fromNode(id: number, reply: Uint8Array): void;
  /** Reports that another node serves from now on. If `isOrderly` is set, the calls without a reply were not executed. */
  reset(isOrderly: boolean): void;
  stop(): void;
}

/** The function that wasm/terminal exports. */
type Connect = (
  onMessage: (json: string) => void,
  toNode: (id: number, call: Uint8Array) => void,
) => Pick<Interpreter, "fromNode" | "reset"> & { command(json: string): void };

/** Starts an interpreter. The first call downloads it. */
export async function startInterpreter(host: InterpreterHost): Promise<Interpreter> {
  let isStopped = false;
  let numResets = 0;
  const later = (callback: () => void) => queueMicrotask(() => isStopped || callback());
  const compiled = await loadModule("terminal", wasm);
  const program = await startGo(compiled, { onExit: (error) => later(() => host.onExit(error)) });
  const { command, fromNode, reset } = (program.scope.castaway as Connect)(
    (json) => later(() => host.onMessage(JSON.parse(json))),
    (id, call) => {
      // After a reset, the interpreter repeats the call or gives it up.
      const resetsBefore = numResets;
      later(() => numResets === resetsBefore && host.onCall?.(id, call));
    },
  );
  return {
    fromNode,
    reset(isOrderly) {
      numResets++;
      reset(isOrderly);
    },
    send: (message) => command(JSON.stringify(message)),
    stop() {
      isStopped = true;
      program.kill();
    },
  };
}
