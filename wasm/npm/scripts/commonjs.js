// Adds a CommonJS twin to each module and declaration that tsc has written to dist.
//
// The store's twins are for Jest, which can't require an ES module, and for TypeScript. Node and bundlers match the
// conditions "module-sync" and "module" in package.json first, so that `import` and `require` give them the same classes.
// Only Jest's jsdom matches "browser" and "module-sync" without "module". There, `import` gets the twins too.
// castaway/test replaces timers and must therefore exist only once, even under Jest: it keeps only the CommonJS form.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { build } from "rolldown";

await build({
  input: ["node/index", "browser/index", "browser/worker", "test/index"].map((name) => `dist/${name}.js`),
  platform: "node",
  external: "@sinonjs/fake-timers",
  transform: {
    // jsdom lacks the first three, and has a URL of its own.
    inject: {
      MessageChannel: ["node:worker_threads", "MessageChannel"],
      TextDecoder: ["node:util", "TextDecoder"],
      TextEncoder: ["node:util", "TextEncoder"],
      URL: ["node:url", "URL"],
    },
  },
  output: {
    format: "cjs",
    strict: true,
    dir: "dist",
    // The modules find the WebAssembly relative to themselves, and castaway/test recognizes its own in stack traces.
    preserveModules: true,
    preserveModulesRoot: "dist",
    entryFileNames: "[name].cjs",
  },
});

/** Converts declarations. TypeScript 5's default target is ES5, which has neither #private nor async iterators. */
function toCommonJS(declarations) {
  const converted = declarations
    .replace(/("\.\.?\/[^"]+)\.ts"/g, '$1.cjs"')
    .replaceAll("#private;", 'private "#private";');
  return `/// <reference lib="es2018" />\n${converted}`;
}

for (const name of readdirSync("dist", { recursive: true })) {
  const file = `dist/${name}`;
  if (name.endsWith(".d.ts"))
    writeFileSync(file.replace(/ts$/, "cts"), toCommonJS(readFileSync(file, "utf8")));
  if (/^test\b.*\.[jt]s$/.test(name)) rmSync(file);
}
