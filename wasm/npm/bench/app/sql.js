// The table and the statements of both SQLites.
export const CREATE_TABLE =
  "create table if not exists kv (key text primary key, value text, version integer) without rowid";

export const STATEMENTS = [
  "begin",
  "commit",
  "insert into kv values (?, ?, 1) on conflict do update set value = excluded.value, version = version + 1",
  "select value, version from kv where key = ?",
  "update kv set value = ?, version = version + 1 where key = ? and version = ?",
];
