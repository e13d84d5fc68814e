// How long castaway blocks the page's thread.
import { open } from "castaway";

let db;

const steps = {
  async open() {
    db = await open("stalls");
  },
  async fill(keys, valueBytes) {
    for (let first = 0; first < keys; first += 100) {
      await Promise.all(
        Array.from({ length: 100 }, (_, i) => db.put(`${first + i}`, "x".repeat(valueBytes))),
      );
    }
  },
  list: () => db.list(),
  export: () => db.exportSnapshot(),
  snapshot: () => db.reclaimSpace(),
};

/** Runs a step, and returns the longest time in milliseconds for which a timer could not fire. */
export async function stall(step, ...args) {
  let longest = 0;
  let last = performance.now();
  const tick = () => {
    longest = Math.max(longest, performance.now() - last);
    last = performance.now();
  };
  const timer = setInterval(tick, 4);
  await steps[step](...args);
  clearInterval(timer);
  tick();
  return longest;
}
