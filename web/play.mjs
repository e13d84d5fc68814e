// Serves the built site for `make play`. castaway play does that too, but takes as long again to compile.
import { parseArgs } from "node:util";
import { preview } from "vite";

const options = {
  addr: { type: "string", default: "127.0.0.1" },
  port: { type: "string", default: "8473" },
  "no-open": { type: "boolean" },
};
const hasDesktop =
  process.platform !== "linux" || Boolean(process.env.DISPLAY || process.env.WAYLAND_DISPLAY);

try {
  const { addr, port, "no-open": noOpen } = parseArgs({ options }).values;
  if (!/^\d+$/.test(port) || port > 65535) throw new Error(`--port: expected 0 to 65535, found "${port}"`);
  const { resolvedUrls } = await preview({
    configFile: false,
    appType: "mpa",
    preview: { host: addr, port: Number(port), strictPort: true, cors: false, open: hasDesktop && !noOpen },
  });
  process.stdout.write(`castaway: playground at ${resolvedUrls.local[0] ?? resolvedUrls.network[0]}\n`);
} catch (error) {
  console.error(`${error.message}\nusage: make play ARGS="[--port PORT] [--addr HOST] [--no-open]"`);
  process.exit(1);
}
