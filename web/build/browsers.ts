import { readFileSync } from "node:fs";
import { minifySync, type Plugin } from "vite";

/** The oldest supported browsers. `lib` in tsconfig.json has only what they have, and early.js tests for them. */
const oldest = { Safari: "16.4", Firefox: "121", Chrome: "111" };

/** Lowers JavaScript and CSS for the supported browsers, and adds early.js to each page. */
export function supportedBrowsers(): Plugin {
  const list = Object.entries(oldest);
  const target = list.map(([name, version]) => name.toLowerCase() + version);
  const names = new Intl.ListFormat("en", { type: "disjunction" }).format(list.map((b) => b.join(" ")));
  const source = readFileSync(new URL("early.js", import.meta.url), "utf8").replace("BROWSERS", names);
  const { code } = minifySync("early.js", source, { compress: { target: "es2015" } });

  return {
    name: "supported-browsers",
    apply: "build",
    config: () => ({ build: { target: [...target, `ios${oldest.Safari}`] } }),
    transformIndexHtml: (html) => html.replace("</title>", () => `</title>\n    <script>${code}</script>`),
  };
}
