import type { BlockedLink, Entry, Member } from "../../engine/display";

/** What the logs figure draws of a log entry. Without a label, it shows only the term. */
export type LogEntry = Pick<Entry, "index" | "term"> & Partial<Entry>;

/** A row of the logs figure. A Frame's Member is one. The figure omits what a row does not have. */
export type LogRow = Pick<Member, "id" | "name"> &
  Partial<
    Pick<
      Member,
      "role" | "term" | "commit" | "durable" | "missing" | "snapshotIndex" | "peers" | "kind" | "faults"
    >
  > & { log: readonly LogEntry[]; lastApplied?: number | undefined };

/** The maximum number of indexes that the figure shows. */
const maxIndexes = 7;

/** Returns the last index of a row's log, which may end in a snapshot. */
function lastIndex(row: LogRow): number {
  return row.log.at(-1)?.index ?? row.snapshotIndex ?? 0;
}

/**
 * Returns the consecutive indexes to show: at least `min` and at most maxIndexes. They end with the longest
 * log, unless that would hide `focus`.
 */
export function visibleIndexes(rows: readonly LogRow[], focus: number | undefined, min: number): number[] {
  const end = Math.max(min, focus ?? 1, ...rows.map(lastIndex));
  // A frame holds only the newest entries. Older ones are unknown here, and must not look absent.
  const starts = rows.map((r) => {
    const first = r.log[0]?.index ?? 1;
    return first > (r.snapshotIndex ?? 0) + 1 ? first : 1;
  });
  const first = Math.max(...starts, Math.min(end - maxIndexes + 1, (focus ?? end) - 3), 1);
  return Array.from({ length: Math.min(maxIndexes, end - first + 1) }, (_, i) => first + i);
}

/** How a partition is drawn: as lines between rows where that is exact, and otherwise in words. */
export interface Partitions {
  /** The positions of the rows that have a line above them. */
  lines: number[];
  /** For each row, the blocked links between running members that the lines don't show, or "". */
  notes: string[];
}

/** Returns the lines and notes that show the `blocked` links between `rows`. */
export function layOutPartitions(rows: readonly LogRow[], blocked: readonly BlockedLink[]): Partitions {
  const isBlocked = (a: LogRow, b: LogRow) => blocked.some((l) => l.from === a.id && l.to === b.id);
  const isSplit = (a: LogRow, b: LogRow) => isBlocked(a, b) && isBlocked(b, a);
  const lines = rows
    .map((_, i) => i)
    .filter((i) => i > 0 && rows.slice(0, i).every((a) => rows.slice(i).every((b) => isSplit(a, b))));
  const isIsolated = (a: LogRow) => rows.length > 2 && rows.every((b) => a === b || isSplit(a, b));
  const notes = rows.map((a, i) => {
    if (isIsolated(a)) return "isolated";
    if (a.role === "down") return "";
    const hasLineTo = (k: number) => lines.some((line) => line > Math.min(i, k) && line <= Math.max(i, k));
    const others = rows.filter(
      (b, k) => isBlocked(a, b) && b.role !== "down" && !isIsolated(b) && !hasLineTo(k),
    );
    // The logs may show what a link carried before it was cut, so the note must not sound as if it never worked.
    return others.length > 0 ? `no longer reaches ${others.map((b) => b.name).join(" ")}` : "";
  });
  return { lines, notes };
}
