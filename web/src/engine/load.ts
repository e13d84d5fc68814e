import wasm from "../../engine/castaway.wasm?url";
import type { Start } from "./protocol";
import { ownScript } from "./trusted-types";
import worker from "./worker.ts?worker&url";

/** Returns a part of the engine that is embedded in the page. Only castaway.html has such parts, because a local file can't fetch others. */
function inlined(id: string): string | null {
  return document.getElementById(id)?.textContent ?? null;
}

/** Whether the page is a single file. */
export function isSingleFile(): boolean {
  return typeof document !== "undefined" && document.getElementById("engine-wasm") !== null;
}

let compiled: WebAssembly.Module | undefined;

/** Keeps the compiled engine, so that the next worker starts quickly. */
export function keep(module: WebAssembly.Module): void {
  compiled = module;
}

/** The worker that the page's HTML has started, before there was any other script; see build/preload-engine.ts. */
const early = globalThis as { engine?: Worker | undefined };

/** Returns a worker in which the engine starts. */
export function startWorker(): Worker {
  const started = early.engine;
  early.engine = undefined;
  if (started) return started;
  const made = newWorker();
  made.postMessage({ engine: compiled ?? packed() ?? new URL(wasm, document.baseURI).href } satisfies Start);
  return made;
}

function newWorker(): Worker {
  const code = inlined("engine-worker");
  if (code === null) return new Worker(ownScript(worker), { type: "module", name: "engine" });
  // Browsers do not start module workers from local files.
  const url = URL.createObjectURL(new Blob([code], { type: "text/javascript" }));
  return new Worker(ownScript(url), { name: "engine" });
}

/** The engine that is embedded in the page, as gzip in base64. */
function packed(): Blob | undefined {
  const text = inlined("engine-wasm");
  return text === null ? undefined : new Blob([Uint8Array.from(atob(text), (c) => c.charCodeAt(0))]);
}
