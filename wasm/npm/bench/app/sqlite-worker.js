// SQLite as its documentation recommends for speed: the VFS opfs-sahpool, a WAL, and prepared statements.
import initialize from "@sqlite.org/sqlite-wasm";
import { CREATE_TABLE, STATEMENTS } from "./sql.js";

async function main() {
  globalThis.sqlite3ApiConfig = { disable: { vfs: { kvvfs: true, opfs: true, "opfs-wl": true } } };
  const pool = await (await initialize()).installOpfsSAHPoolVfs();
  const db = new pool.OpfsSAHPoolDb("/bench");
  db.exec("pragma locking_mode = exclusive; pragma synchronous = full");
  if (db.selectValue("pragma journal_mode = wal") !== "wal") throw new Error("SQLite has no WAL");
  db.exec(CREATE_TABLE);
  const [begin, commit, put, get, swap] = STATEMENTS.map((sql) => db.prepare(sql));
  const methods = {
    put: ({ key, value }) => void put.bind([key, value]).stepReset(),
    get({ key }) {
      const result = get.bind([key]).step() ? { value: get.get(0), version: get.get(1) } : undefined;
      get.reset();
      return result;
    },
    swap({ key, version, value }) {
      swap.bind([value, key, version]).stepReset();
      return db.changes() === 1;
    },
  };
  addEventListener("message", ({ data: calls }) => {
    if (calls.length > 1) begin.stepReset();
    const results = calls.map((call) => methods[call.method](call));
    if (calls.length > 1) commit.stepReset();
    postMessage(results);
  });
  postMessage("ready");
}

main();
