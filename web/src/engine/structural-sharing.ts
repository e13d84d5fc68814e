/**
 * Returns `old` if `next` is deeply equal to it. Otherwise returns `next`, modified to reuse the equal
 * subtrees of `old`, so that components can detect unchanged data with ===. Both must be plain JSON.
 */
export function share<T>(old: unknown, next: T): T;
export function share(old: unknown, next: unknown): unknown {
  if (old === next || typeof next !== "object" || next === null) return next;
  if (typeof old !== "object" || old === null) return next;
  if (Array.isArray(next)) return Array.isArray(old) ? shareList(old, next) : next;
  return Array.isArray(old) ? next : shareRecord(old as JsonObject, next as JsonObject);
}

type JsonObject = Record<string, unknown>;

/** Returns `old` if the objects are deeply equal, or else `next`, reusing the equal values of `old`. */
function shareRecord(old: JsonObject, next: JsonObject): JsonObject {
  const keys = Object.keys(next);
  let same = keys.length === Object.keys(old).length;
  for (const key of keys) {
    next[key] = share(old[key], next[key]);
    if (next[key] !== old[key] || !(key in old)) same = false;
  }
  return same ? old : next;
}

/** Returns `old` if the arrays are deeply equal, or else `next`, reusing the equal elements of `old`. */
function shareList(old: unknown[], next: unknown[]): unknown[] {
  // Lists of events are sliding windows, so align the two lists before comparing their elements.
  const dropped = countDropped(old, next[0]);
  let same = dropped === 0 && old.length === next.length;
  for (let i = 0; i < next.length; i++) {
    next[i] = share(old[i + dropped], next[i]);
    if (next[i] !== old[i + dropped]) same = false;
  }
  return same ? old : next;
}

/**
 * Returns how many items were dropped from the front of `oldList`, given that the list now starts with
 * `newHead`. Returns 0 if `newHead` is not in `oldList`.
 */
function countDropped(oldList: unknown[], newHead: unknown): number {
  const id = itemKey(newHead);
  if (id === undefined) return 0;
  return Math.max(
    0,
    oldList.findIndex((item) => itemKey(item) === id),
  );
}

/** Returns the `id` or `index` field that identifies a list item across frames, if it has one. */
function itemKey(item: unknown): unknown {
  if (typeof item !== "object" || item === null) return undefined;
  const { id, index } = item as { id?: unknown; index?: unknown };
  return id ?? index;
}
