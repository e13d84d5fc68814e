// The server's side of remote-files.ts.
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { Site } from "../browser/project.ts";
import { type Operation, useRemoteFiles } from "./remote-files.ts";

/** The contents by path. A directory's path ends with a slash. */
type Files = Map<string, Uint8Array>;

/** Carries out an operation, and returns the body of the response, or undefined if the path doesn't exist. */
function operate(files: Files, operation: Operation, path: string, body: Buffer) {
  const parent = path.replace(/[^/]+\/?$/, "");
  if (operation === "create" && files.has(parent) && !files.has(path)) files.set(path, new Uint8Array());

  if (operation === "remove") {
    const removed = [...files.keys()].filter((other) => other === path || other.startsWith(`${path}/`));
    for (const other of removed) files.delete(other);
    return removed.length > 0 ? "" : undefined;
  }

  const contents = files.get(path);
  if (!contents) return undefined;
  if (operation === "read") return contents;
  if (operation === "list") {
    const below = [...files.keys()].filter((other) => other.startsWith(path));
    const entries = below.map((other) => other.slice(path.length));
    return JSON.stringify(entries.filter((entry) => /^[^/]+\/?$/.test(entry)));
  }

  if (operation === "write") files.set(path, body);
  if (operation === "move") files.set(String(body), contents).delete(path);
  return "";
}

/** Serves the site on `port` from another origin, on which each script starts by calling `useRemoteFiles`. */
export async function startFileProxy(port: number): Promise<Site> {
  const files: Files = new Map([["/", new Uint8Array()]]);

  async function serveFiles(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const query = new URLSearchParams(request.url?.split("?")[1]);
    const body = await buffer(request);
    const result = operate(files, query.get("operation") as Operation, query.get("path") ?? "", body);
    response.writeHead(result === undefined ? 404 : 200).end(result ?? "NotFoundError");
  }

  async function serveSite(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const original = await fetch(`http://127.0.0.1:${port}${request.url}`);
    const type = original.headers.get("content-type") ?? "application/octet-stream";
    response.writeHead(original.status, { "content-type": type });
    if (type.includes("javascript")) response.write(`"use strict"; (${useRemoteFiles})();`);
    response.end(await original.bytes());
  }

  const server = createServer((request, response) => {
    const serve = request.method === "POST" ? serveFiles : serveSite;
    serve(request, response).catch(() => response.destroy()); // a page that leaves aborts its requests
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    async close() {
      server.close().closeAllConnections();
    },
  };
}
