import wasm from "../../engine/castaway.wasm?url";
import type { Start } from "./protocol";
import { ownScript } from "./trusted-types";
import worker from "./worker.ts?worker&url";

/**
 * Returns an engine asset that is inlined in the HTML. Only castaway.html inlines them, because a file: URL
 * can't fetch.
 */
function inlined(id: string): string | null {
  return document.getElementById(id)?.textContent ?? null;
}

/** Whether this is castaway.html, the single-file build. */
export function isSingleFile(): boolean {
  return typeof document !== "undefined" && document.getElementById("engine-wasm") !== null;
}

let compiled: WebAssembly.Module | undefined;

/** Caches the compiled module, so that the next worker starts quickly. */
export function keep(module: WebAssembly.Module): void {
  compiled = module;
}

/** The worker that an inline script started before the bundle loaded; see build/preload-engine.ts. */
const early = globalThis as { engine?: Worker | undefined };

/** Returns the preloaded engine worker, or starts a new one. */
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

/** Returns the gzipped WebAssembly binary that the single-file build inlines as base64. */
function packed(): Blob | undefined {
  const text = inlined("engine-wasm");
  return text === null ? undefined : new Blob([Uint8Array.from(atob(text), (c) => c.charCodeAt(0))]);
}
