// Two ways to deposit money, through etcd's JSON gateway. Both retry after an error, but only one is correct.

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const endpoints = process.env.ETCD_ENDPOINTS.split(",");

async function call(method, request) {
  endpoints.push(endpoints.shift());
  const response = await fetch(`${endpoints[0]}/v3/kv/${method}`, {
    method: "POST",
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(1000),
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** Repeats attempt until it returns a value. */
async function retry(attempt) {
  for (;;) {
    const result = await attempt().catch(() => sleep(100));
    if (result !== undefined) return result;
  }
}

async function get(key) {
  const kv = (await call("range", { key: btoa(key) })).kvs?.[0];
  return { value: Number(atob(kv?.value ?? "")), revision: kv?.mod_revision ?? 0 };
}

const put = (key, value) => ({ request_put: { key: btoa(key), value: btoa(value) } });

/** Adds amount and executes the other writes, unless the account has changed since it was read. */
async function compareAndAdd(account, read, amount, ...writes) {
  const { succeeded } = await call("txn", {
    compare: [{ key: btoa(account), target: "MOD", mod_revision: read.revision }],
    success: [put(account, read.value + amount), ...writes],
  });
  return succeeded || undefined;
}

export const balance = (account) => retry(async () => (await get(account)).value);

// Bug: an attempt that timed out may have taken effect. Then the retry adds the amount again.
export const depositNaively = (account, amount) =>
  retry(async () => compareAndAdd(account, await get(account), amount));

// The transaction also writes a receipt, by which a retry recognizes an earlier attempt.
export function deposit(account, amount) {
  const receipt = `receipts/${randomUUID()}`;
  return retry(async () => {
    const read = await get(account); // before the receipt, so that a late attempt fails the comparison
    return (await get(receipt)).revision !== 0 || compareAndAdd(account, read, amount, put(receipt, 1));
  });
}
