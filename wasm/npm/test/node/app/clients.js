// Usage: node clients.js DIRECTORY RUN REVISION
//
// Runs four clients and a watch from REVISION until it is killed, and prints their history for `castaway check`.
import { writeSync } from "node:fs";
import { open } from "castaway";

const [dir, run, from] = process.argv.slice(2);
const db = await open(dir, { history: 2000 });

/** Prints an event before anything else can happen, even if the pipe is full. */
function print(event) {
  for (let rest = Buffer.from(`${JSON.stringify(event)}\n`); rest.length > 0;) {
    try {
      rest = rest.subarray(writeSync(1, rest));
    } catch (error) {
      if (error.code !== "EAGAIN") throw error;
    }
  }
}

async function record(client, request, call, toResponse = (response) => response) {
  print({ type: "invoke", client, request });
  const { type, ...response } = await call();
  print({ type: "ok", client, response: toResponse(response) });
  return response;
}

async function runClient(client) {
  for (let i = 0; ; i++) {
    const [key, value] = [`k${Math.floor(Math.random() * 3)}`, `${client}/${i}`];
    const { kvs } = await record(
      client,
      { range: { key } },
      () => db.list({ prefix: key }),
      (r) => ({ ...r, kvs: r.kvs.map((kv) => ({ key, value: kv.value, mod_revision: kv.modRevision })) }),
    );
    if (i % 2 === 0) {
      await record(client, { put: { key, value } }, () => db.put(key, value));
      continue;
    }
    const modRevision = kvs[0]?.modRevision ?? 0;
    await record(
      client,
      `txn --compare 'mod("${key}") = "${modRevision}"' --then 'put ${key} ${value}'`,
      () => db.txn({ compare: [{ key, modRevision }], success: [{ put: key, value }] }),
      (r) => ({ ...r, responses: r.responses.map(({ revision }) => ({ revision })) }),
    );
  }
}

for (let i = 0; i < 4; i++) void runClient(`${run}.${i}`);
for await (const { modRevision, value } of db.watch({ prefix: "" }, { from: Number(from) })) {
  print({ type: "event", modRevision, value });
}
