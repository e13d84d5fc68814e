import { batching } from "./batch.js";

export async function open(name) {
  const request = indexedDB.open(name);
  request.onupgradeneeded = () => request.result.createObjectStore("kv");
  await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
  // A counter serves as the version, so that a put needs no read.
  let lastVersion = 0;
  return batching((calls) => {
    const mode = calls.every((call) => call.method === "get") ? "readonly" : "readwrite";
    const transaction = request.result.transaction("kv", mode, { durability: "strict" });
    const kv = transaction.objectStore("kv");
    const results = [];
    calls.forEach(({ method, key, version, value }, i) => {
      if (method === "put") {
        kv.put({ value, version: ++lastVersion }, key);
        return;
      }
      kv.get(key).onsuccess = ({ target: { result } }) => {
        results[i] = method === "get" ? result : result.version === version;
        if (results[i] === true) kv.put({ value, version: ++lastVersion }, key);
      };
    });
    if (calls.every((call) => call.method !== "swap")) transaction.commit();
    return new Promise((resolve, reject) => {
      Object.assign(transaction, { oncomplete: () => resolve(results), onabort: reject });
    });
  });
}
