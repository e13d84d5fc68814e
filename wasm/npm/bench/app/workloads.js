// The workloads. A store has put(key, value), get(key) -> {value, version}, and swap(key, version, value) -> boolean.

/** The first one creates the keys that the others read. `maxRatio` is the target for our time over sqlite-wasm's. */
export const WORKLOADS = [
  { name: "puts, 64 at a time", operation: "put", concurrency: 64, count: 6400, maxRatio: 0.5 },
  { name: "gets, 64 at a time", operation: "get", concurrency: 64, count: 9600, maxRatio: 0.5 },
  { name: "puts, one at a time", operation: "put", concurrency: 1, count: 2000, maxRatio: 0.7 },
  { name: "gets, one at a time", operation: "get", concurrency: 1, count: 4000, maxRatio: 0.15 },
  { name: "CAS, one at a time", operation: "cas", concurrency: 1, count: 1500, maxRatio: 0.7 },
];

const NUM_KEYS = 1000;
let store;
let counter = 0;

const nextKey = () => `key/${(counter++ * 7919) % NUM_KEYS}`;
const nextValue = () => String(counter).padEnd(100, "x");

const operations = {
  put: () => store.put(nextKey(), nextValue()),
  async get() {
    if ((await store.get(nextKey())).value.length !== 100)
      throw new Error("a get has returned a wrong value");
  },
  async cas() {
    const key = nextKey();
    const { version } = await store.get(key);
    if (!(await store.swap(key, version, nextValue()))) throw new Error("a swap has failed");
  },
};

/** Loads a store's code and opens the store with `open`, runs one operation, and returns the milliseconds. */
export async function start(open, operation) {
  const start = performance.now();
  store = await open();
  await operations[operation]();
  return performance.now() - start;
}

/** Runs `count` operations in groups of `concurrency`, and returns the milliseconds. */
export async function run({ operation, concurrency, count }) {
  const start = performance.now();
  for (let done = 0; done < count; done += concurrency) {
    await Promise.all(Array.from({ length: concurrency }, operations[operation]));
  }
  return performance.now() - start;
}

/** Adds 20 MB in values of 2 kB. */
export async function fill() {
  for (let first = 0; first < 10_000; first += 100) {
    await Promise.all(
      Array.from({ length: 100 }, (_, i) => store.put(`large/${first + i}`, "x".repeat(2000))),
    );
  }
}
