// Usage: node tools/scripts/addresses.mjs DIR https://example.org/castaway/
//
// Writes absolute URLs into the Open Graph tags of each page, because most link previews reject relative ones.
// A page uses its own image if it has one.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const [folder, address = ""] = process.argv.slice(2);
if (!/^https?:\/\/[^/]/.test(address)) throw new Error(`SITE must begin with https:// and a host, and is "${address}"`);
const site = new URL(address.endsWith("/") ? address : `${address}/`);

for (const name of readdirSync(folder, { recursive: true })) {
  if (!name.endsWith(".html")) continue;
  const file = join(folder, name);
  const url = new URL(name.replace(/^index\.html$/, ""), site).href;
  const own = name.replace(/html$/, "png");
  const picture = new URL(existsSync(join(folder, own)) ? own : "preview.png", site).href;
  const page = readFileSync(file, "utf8").replace(
    /<meta property="og:image" content="[^"]*" \/>/,
    `<meta property="og:image" content="${picture}" />\n    <meta property="og:url" content="${url}" />`,
  );
  writeFileSync(file, page);
}
