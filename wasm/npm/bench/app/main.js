import { fill, run, start } from "./workloads.js";

const stores = {
  castaway: () => import("./castaway.js"),
  "sqlite-wasm": () => import("./sqlite.js"),
  IndexedDB: () => import("./indexeddb.js"),
};

window.bench = {
  start: (name, operation) => start(async () => (await stores[name]()).open("bench"), operation),
  run,
  fill,
  stall: async (...args) => (await import("./stalls.js")).stall(...args),
};
