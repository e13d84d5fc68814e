// Serves the built site for `make play`. castaway play does that too, but takes as long again to compile.
import { existsSync, readFileSync } from "node:fs";
import { parseArgs, promisify } from "node:util";
import { gzip } from "node:zlib";
import { preview } from "vite";

const options = {
  addr: { type: "string", default: "127.0.0.1" },
  port: { type: "string", default: "8473" },
  "no-open": { type: "boolean" },
};
const hasDesktop =
  process.platform !== "linux" || Boolean(process.env.DISPLAY || process.env.WAYLAND_DISPLAY);

/** The compressed modules, by file name. A name contains the hash of its file. */
const modules = new Map();

/** Serves the WebAssembly modules with gzip. They are most of the download, but Vite compresses only text. */
async function serveModule(request, response, next) {
  const file = `dist${request.url}`;
  const isModule = /^\/assets\/[\w-]+\.wasm$/.test(request.url) && existsSync(file);
  const acceptsGzip = /\bgzip(,|$)/.test(request.headers["accept-encoding"]);
  if (!isModule || !acceptsGzip) return next();

  if (!modules.has(file)) modules.set(file, promisify(gzip)(readFileSync(file)));
  response.writeHead(200, {
    "Content-Type": "application/wasm",
    "Content-Encoding": "gzip",
    "Cache-Control": "public, max-age=31536000, immutable",
    Vary: "Accept-Encoding",
  });
  response.end(await modules.get(file));
}

try {
  const { addr, port, "no-open": noOpen } = parseArgs({ options }).values;
  if (!/^\d+$/.test(port) || port > 65535) throw new Error(`--port: expected 0 to 65535, found "${port}"`);
  const { resolvedUrls } = await preview({
    configFile: false,
    appType: "mpa",
    plugins: [{ name: "gzip", configurePreviewServer: (server) => void server.middlewares.use(serveModule) }],
    preview: { host: addr, port: Number(port), strictPort: true, cors: false, open: hasDesktop && !noOpen },
  });
  process.stdout.write(`castaway: playground at ${resolvedUrls.local[0] ?? resolvedUrls.network[0]}\n`);
} catch (error) {
  console.error(`${error.message}\nusage: make play ARGS="[--port PORT] [--addr HOST] [--no-open]"`);
  process.exit(1);
}
