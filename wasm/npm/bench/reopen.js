// Compares Node with castaway serve on reopening 100,000 keys of 2 kB, and measures the memory that iterating over them
// takes. It prints one round in the format of Go's benchmarks, and needs Linux.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { open } from "castaway";

const [KEYS, VALUE_BYTES] = [100_000, 2000];
const [command, dir] = process.argv.slice(2);

async function fill() {
  const db = await open(dir);
  const randomText = () =>
    Buffer.from(crypto.getRandomValues(new Uint8Array(VALUE_BYTES * 0.75))).toString("base64");
  for (let first = 0; first < KEYS; first += 500) {
    await Promise.all(Array.from({ length: 500 }, (_, i) => db.put(`key/${first + i}`, randomText())));
  }
  await db.close();
}

function report(name, implementation, value, unit) {
  console.log(`Benchmark${name}/impl=${implementation} 1 ${value} ${unit}`);
}

async function measureServer() {
  const server = spawn(command, ["serve", "--data-dir", dir, "--listen-client-urls", "http://127.0.0.1:0"]);
  for await (const line of createInterface(server.stderr)) if (/127\.0\.0\.1:[1-9]/.test(line)) break;
  // These fields are the user and system time in units of 10 ms; see proc(5).
  const [user, system] = readFileSync(`/proc/${server.pid}/stat`, "utf8")
    .split(" ")
    .slice(13, 15)
    .map(Number);
  report("Reopen", "native", (user + system) / 100, "cpu-sec/op");
  server.kill();
  await once(server, "exit");
}

async function measureNode() {
  const db = await open(dir);
  const { user, system } = process.cpuUsage();
  report("Reopen", "node", (user + system) / 1e6, "cpu-sec/op");

  const reportMemory = (name) => report("PeakMemory", name, process.resourceUsage().maxRSS / 1000, "MB");
  reportMemory("opened");
  let count = 0;
  for await (const { value } of db.iterate()) count += value.length / VALUE_BYTES;
  if (count !== KEYS) throw new Error(`found ${count} of ${KEYS} keys`);
  reportMemory("iterated");
  await db.close();
}

// Each step has a process of its own, because CPU time and peak memory are counted from the start of one.
const step = (name) => execFileSync(process.execPath, [process.argv[1], name, dir], { stdio: "inherit" });
if (command === "fill") await fill();
else if (command === "node") await measureNode();
else {
  if (!existsSync(dir)) step("fill");
  await measureServer();
  step("node");
}
