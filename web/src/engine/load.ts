import { signal } from "@preact/signals";
import wasm from "../../engine/castaway.wasm?url";
import type { ServiceName, StartMessage, UnpackerMessage } from "./protocol";
import type { Recording } from "./recorded";
import { trustedScriptUrl } from "./trusted-types";
import unpacker from "./unpacker.ts?worker&url";
import worker from "./worker.ts?worker&url";

/**
 * Returns the script or binary inlined in the HTML element `id`, or null if there is no such element. Only
 * the single-file build inlines assets, because a page at a file: URL can't fetch them.
 */
function inlinedAsset(id: string): string | null {
  return document.getElementById(id)?.textContent ?? null;
}

/** Whether this is castaway.html, the single-file build. */
export function isSingleFile(): boolean {
  return typeof document !== "undefined" && document.getElementById("engine-worker") !== null;
}

export interface Download {
  /** How much has arrived, from 0 to 1. */
  progress: number;
  /** Set if it has failed, and waits for the visitor. */
  failure?: { reason: string; retry(): void };
}

/** The downloads of modules that have not finished, by URL. */
export const downloads = signal<Record<string, Download>>({});

/** The URLs of the modules that have been loaded. */
export const loadedModules = signal<readonly string[]>([]);

/** The size of each module without compression, which a response does not tell; see vite.config.ts. */
declare const __MODULE_BYTES__: Record<string, number>;

const modules = new Map<string, Promise<WebAssembly.Module>>();

/**
 * Downloads and compiles a module once. It never rejects: after a failure it waits for a retry, so that the
 * commands that wait for the module are not lost.
 */
export function loadModule(name: string, url: string): Promise<WebAssembly.Module> {
  const module = modules.get(name) ?? loadWithRetries(name, url);
  modules.set(name, module);
  return module;
}

async function loadWithRetries(name: string, url: string): Promise<WebAssembly.Module> {
  const report = (download?: Download) => {
    const { [url]: _, ...others } = downloads.peek();
    downloads.value = download ? { ...others, [url]: download } : others;
  };

  for (;;) {
    try {
      report({ progress: 0 });
      const module = await compile(name, url, (progress) => report({ progress }));
      report();
      loadedModules.value = [...loadedModules.peek(), url];
      return module;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      await new Promise<void>((retry) => report({ progress: 0, failure: { reason, retry } }));
    }
  }
}

async function compile(name: string, url: string, onProgress: (progress: number) => void) {
  const inlined = inlinedAsset(`${name}-wasm`);
  if (inlined !== null) {
    const gzipped = new Response(Uint8Array.from(atob(inlined), (c) => c.charCodeAt(0)));
    return WebAssembly.compile(
      await new Response(gzipped.body?.pipeThrough(new DecompressionStream("gzip"))).arrayBuffer(),
    );
  }

  // A service worker unpacks the module itself.
  const needsUnpacker = import.meta.env.MODE === "site" && !navigator.serviceWorker?.controller;
  const response = needsUnpacker ? fetchWithUnpacker(url) : await fetch(url);
  if (!response.ok) throw new Error(`status ${response.status}`);

  // Browsers cache the compiled code only for the original response, so a copy is counted.
  const copy = response.clone().body?.getReader();
  const compiled =
    response.headers.get("Content-Type") === "application/wasm"
      ? WebAssembly.compileStreaming(response)
      : response.arrayBuffer().then((bytes) => WebAssembly.compile(bytes));
  compiled.catch(() => {}); // it is awaited below

  let bytes = 0;
  for (let chunk = await copy?.read(); chunk?.value; chunk = await copy?.read()) {
    bytes += chunk.value.length;
    onProgress(bytes / (__MODULE_BYTES__[name] ?? bytes));
  }
  return compiled;
}

function fetchWithUnpacker(url: string): Response {
  const started = new Worker(trustedScriptUrl(unpacker), { type: "module", name: "unpacker" });
  started.postMessage({ url });
  const start = (stream: ReadableStreamDefaultController<Uint8Array>) => {
    started.onerror = () => stream.error(new Error("its worker could not be started"));
    started.onmessage = ({ data }: MessageEvent<UnpackerMessage>) => {
      if (data.kind === "bytes") stream.enqueue(data.bytes);
      else if (data.kind === "end") stream.close();
      else stream.error(new Error(data.reason));
    };
  };
  return new Response(new ReadableStream({ start }), { headers: { "Content-Type": "application/wasm" } });
}

/** Downloads a recording. The single file can't fetch one, and its engine doesn't have to be downloaded. */
export async function loadRecording(url: string): Promise<Recording> {
  return isSingleFile() ? { states: [], values: [] } : (await fetch(url)).json();
}

/** Returns a new Web Worker that provides a service of the simulator. All services share one download. */
export function startService(service: ServiceName): Worker {
  return startWorker(loadModule("castaway", wasm), [service]);
}

/** Returns a new Web Worker that runs a module. It accepts commands at once. */
export function startWorker(module: Promise<WebAssembly.Module>, args: string[] = []): Worker {
  const created = newWorker();
  void module.then((engine) => created.postMessage({ engine, args } satisfies StartMessage));
  return created;
}

/** Creates a Web Worker for the simulator. The single-file build takes the script from the HTML page. */
function newWorker(): Worker {
  const code = inlinedAsset("engine-worker");
  if (code === null) return new Worker(trustedScriptUrl(worker), { type: "module", name: "engine" });
  // Run the script as a classic worker from a blob URL, because file: pages can't start module workers.
  const url = URL.createObjectURL(new Blob([code], { type: "text/javascript" }));
  return new Worker(trustedScriptUrl(url), { name: "engine" });
}
