// Runs the engine under Node as the playground's worker does. It reads one command per line,
// and writes one response per line.
//
//   node driver.js wasm_exec.js castaway.wasm SERVICE
const fs = require("node:fs");
const readline = require("node:readline");

const [glue, engine, service] = process.argv.slice(2);
require(glue);

const go = new Go();
go.argv.push(service);
WebAssembly.instantiate(fs.readFileSync(engine), go.importObject).then(({ instance }) => {
  go.run(instance);
  const lines = readline.createInterface({ input: process.stdin, terminal: false });
  lines.on("line", (line) => process.stdout.write(globalThis.castaway(line) + "\n"));
  lines.on("close", () => process.exit(0));
});
