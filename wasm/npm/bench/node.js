// Compares the package with node:sqlite in Node, and prints one round in the format of Go's benchmarks.
// Usage: node bench/node.js DIRECTORY
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { batching } from "./app/batch.js";
import { CREATE_TABLE, STATEMENTS } from "./app/sql.js";
import { fill, run, start, WORKLOADS } from "./app/workloads.js";

const [dir, implementation, step] = process.argv.slice(2);

async function openSqlite() {
  const { DatabaseSync } = await import("node:sqlite");
  const db = new DatabaseSync(`${dir}/sqlite`);
  db.exec("pragma locking_mode = exclusive; pragma synchronous = full; pragma journal_mode = wal");
  db.exec(CREATE_TABLE);
  const [begin, commit, put, get, swap] = STATEMENTS.map((sql) => db.prepare(sql));
  const methods = {
    put: ({ key, value }) => put.run(key, value),
    swap: ({ key, version, value }) => swap.run(value, key, version).changes === 1,
  };
  const writes = batching((calls) => {
    if (calls.length > 1) begin.run();
    const results = calls.map((call) => methods[call.method](call));
    if (calls.length > 1) commit.run();
    return results;
  });
  return { ...writes, get: (key) => get.get(key) };
}

const stores = {
  sqlite: openSqlite,
  castaway: async () => (await import("./app/castaway.js")).open(`${dir}/castaway`),
};

/** Prints the elapsed and the CPU time of `count` operations. */
async function measure(name, count, work) {
  const before = process.cpuUsage();
  const elapsed = ((await work()) * 1e6) / count;
  const { user, system } = process.cpuUsage(before);
  const times = `${elapsed.toFixed()} ns/op ${(((user + system) * 1e3) / count).toFixed()} cpu-ns/op`;
  console.log(`Benchmark${name}/impl=${implementation} ${count} ${times}`);
}

if (step === "workloads") {
  await measure("FirstPut", 1, () => start(stores[implementation], "put"));
  for (const workload of WORKLOADS) await run({ ...workload, count: workload.count / 2 }); // for the JIT compilers
  for (const workload of WORKLOADS) {
    const { operation, concurrency, count } = workload;
    await measure(`Operations/${operation}/concurrency=${concurrency}`, count, () => run(workload));
  }
  await fill();
} else if (step === "reopen") {
  await measure("Reopen20MB", 1, () => start(stores[implementation], "get"));
} else {
  rmSync(`${dir}/stores`, { recursive: true, force: true });
  mkdirSync(`${dir}/stores`, { recursive: true });
  // Each step has a process of its own, which has no compiled code yet.
  for (const step of ["workloads", "reopen"]) {
    for (const name of Object.keys(stores))
      execFileSync(process.execPath, [process.argv[1], `${dir}/stores`, name, step], { stdio: "inherit" });
  }
}
