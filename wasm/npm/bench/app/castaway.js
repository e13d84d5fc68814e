import * as castaway from "castaway";

export async function open(name) {
  const db = await castaway.open(name);
  return {
    put: (key, value) => db.put(key, value),
    get: (key) => db.get(key),
    async swap(key, version, value) {
      return (await db.txn({ compare: [{ key, version }], success: [{ put: key, value }] })).succeeded;
    },
  };
}
