import { UnavailableError } from "../errors.ts";
import { BUNDLER_ADVICE, explainDownload } from "./errors.ts";

const compiled = new Map<string, Promise<WebAssembly.Module>>();

/** Downloads and compiles node.wasm, once for each URL unless that fails. */
export function loadModule(url: string | URL): Promise<WebAssembly.Module> {
  const key = String(url);
  let module = compiled.get(key);
  if (!module) {
    module = download(key).catch((cause) => {
      compiled.delete(key);
      const where = key.startsWith("data:") ? "a data URL" : key;
      throw new UnavailableError(`node.wasm can't be loaded from ${where}: ${cause.message}`, { cause });
    });
    compiled.set(key, module);
  }
  return module;
}

async function download(url: string): Promise<WebAssembly.Module> {
  const advice = `serve the package's modules/node.wasm there or pass its URL in the wasm option; ${BUNDLER_ADVICE}`;
  const response = await fetch(url).catch((cause) => {
    throw new Error(`${explainDownload("check the page's Content Security Policy")} (${cause})`, { cause });
  });
  if (!response.ok) throw new Error(`the server responded with status ${response.status}; ${advice}`);
  if (response.headers.get("content-type") === "application/wasm")
    return WebAssembly.compileStreaming(response);
  const bytes = await response.arrayBuffer();
  if (new TextDecoder().decode(bytes.slice(0, 256)).trimStart().startsWith("<")) {
    throw new Error(`the server sent HTML, probably its fallback page for unknown paths; ${advice}`);
  }
  return WebAssembly.compile(bytes);
}
