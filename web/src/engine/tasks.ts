// The second engine, which runs the exercises and the lessons that need no cluster.
import wasm from "../../engine/tasks.wasm?url";
import { WorkerEngine } from "./client";
import { loadModule, startWorker } from "./load";
import type { Command, Reply } from "./task-types";

let engine: WorkerEngine<Command, Reply> | undefined;

/**
 * Executes a command, and starts the engine if necessary. It never rejects: if the engine stops, the reply
 * has a problem, and the next call starts a new one.
 */
export async function callTasks(command: Command): Promise<Reply> {
  engine ??= new WorkerEngine(startWorker(loadModule("tasks", wasm)));
  const called = engine;
  try {
    return await called.call(command);
  } catch (error) {
    if (engine === called) engine = undefined;
    return {
      problem: `the engine has stopped: ${error instanceof Error ? error.message : error}`,
    };
  }
}
