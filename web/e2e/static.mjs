// A generic static file server, with no special support for the playground.
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join, normalize } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { gzip } from "node:zlib";

const types = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css" };

/** Serves a folder under a path. Resolves to the URL and a stop function. `send` writes a body. */
export function serveStatic(folder, path = "/", send = (response, body) => response.end(body)) {
  const server = createServer(async (request, response) => {
    const { pathname } = new URL(request.url, "http://localhost");
    const name = pathname.startsWith(path) ? normalize(pathname.slice(path.length)) : "..";
    try {
      if (name.startsWith("..")) throw new Error("not in the folder");
      const file = join(folder, name, pathname.endsWith("/") ? "index.html" : "");
      const body = await readFile(file);
      response.setHeader("Content-Type", types[extname(file)] ?? "application/octet-stream");
      await send(response, body);
    } catch {
      response.writeHead(404);
      response.end();
    }
  });
  return new Promise((resolve) => {
    server.listen(0, "127.0.0.1", () => {
      const stop = () => {
        server.closeAllConnections();
        server.close();
      };
      resolve({ url: `http://localhost:${server.address().port}${path}`, stop });
    });
  });
}

/** Serves a folder with gzip over one line of 1.6 Mbit/s and 150 ms. The result also counts the bytes. */
export async function serveSlowly(folder) {
  const line = { bytes: 0, freeAt: 0 };
  const server = await serveStatic(folder, "/", async (response, body) => {
    const isPacked = response.req.url.endsWith(".xz");
    const [sent] = await Promise.all([isPacked ? body : promisify(gzip)(body), sleep(150)]);
    response.writeHead(200, {
      ...(!isPacked && { "Content-Encoding": "gzip" }),
      "Cache-Control": "max-age=600",
    });
    for (let at = 0; at < sent.length && !response.destroyed; at += 8000) {
      const packet = sent.subarray(at, at + 8000);
      // Only a body's first packet can find the line idle. A later one makes up for a timer that has fired late.
      if (at === 0) line.freeAt = Math.max(line.freeAt, performance.now());
      line.freeAt += packet.length / 200;
      await sleep(Math.max(0, line.freeAt - performance.now()));
      line.bytes += packet.length;
      response.write(packet);
    }
    response.end();
  });
  return { ...server, line };
}
