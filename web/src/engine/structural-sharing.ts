/**
 * Returns the old value if the new one is equal. Otherwise it returns the new one, but
 * with all equal parts taken from the old one. Components use this to see that their data
 * has not changed. Both values are plain JSON.
 */
export function share<T>(old: unknown, next: T): T;
export function share(old: unknown, next: unknown): unknown {
  if (old === next || typeof next !== "object" || next === null) return next;
  if (typeof old !== "object" || old === null) return next;
  if (Array.isArray(next)) return Array.isArray(old) ? shareList(old, next) : next;
  return Array.isArray(old) ? next : shareRecord(old as JsonObject, next as JsonObject);
}

type JsonObject = Record<string, unknown>;

function shareRecord(old: JsonObject, next: JsonObject): JsonObject {
  const keys = Object.keys(next);
  let same = keys.length === Object.keys(old).length;
  for (const key of keys) {
    next[key] = share(old[key], next[key]);
    if (next[key] !== old[key] || !(key in old)) same = false;
  }
  return same ? old : next;
}

function shareList(old: unknown[], next: unknown[]): unknown[] {
  // Lists of events lose their oldest items and gain new ones.
  const dropped = countDropped(old, next[0]);
  let same = dropped === 0 && old.length === next.length;
  for (let i = 0; i < next.length; i++) {
    next[i] = share(old[i + dropped], next[i]);
    if (next[i] !== old[i + dropped]) same = false;
  }
  return same ? old : next;
}

/** The number of items that the new list has lost at its beginning. */
function countDropped(old: unknown[], first: unknown): number {
  const id = identity(first);
  if (id === undefined) return 0;
  return Math.max(
    0,
    old.findIndex((item) => identity(item) === id),
  );
}

function identity(item: unknown): unknown {
  if (typeof item !== "object" || item === null) return undefined;
  const { id, index } = item as { id?: unknown; index?: unknown };
  return id ?? index;
}
