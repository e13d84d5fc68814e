import type { Member } from "./display";
import { share } from "./structural-sharing";
import type { Frame, Tracks, TracksPatch } from "./types";

/**
 * Returns the complete frame for a delta-encoded `frame` from the engine: omitted fields are copied from the
 * previous frame, `before`, and list patches are applied. Unchanged values keep their object identity.
 */
export function merge(before: Frame | null, frame: Frame): Frame {
  return { ...share(before, applyDeltas(before, frame)) };
}

/** Completes the delta-encoded simulation state `frame` with the unchanged data from `previous`. */
function applyDeltas(previous: Frame | null, frame: Frame): Frame {
  const { tracksPatch, tracePatch, ...next } = frame;
  const tracks = mergeTracks(previous?.tracks, next.tracks, tracksPatch);
  const scenario = next.scenario ?? previous?.scenario;
  const saved = next.saved ?? previous?.saved;
  return {
    ...next,
    members: next.members.map((m) => mergeMember(previous?.members, m)),
    trace: tracePatch ? applyListPatch(previous?.trace, tracePatch.removed, tracePatch.lines) : next.trace,
    ...(tracks && { tracks }),
    ...(next.comparison && { comparison: mergeComparison(previous?.comparison, next.comparison) }),
    ...(scenario !== undefined && { scenario }),
    ...(saved !== undefined && { saved }),
  };
}

/**
 * Decodes a delta-encoded member state. `logPatch` is applied to the same member's Raft log in `before`, the
 * members of the previous update.
 */
function mergeMember(before: Member[] | undefined, { logPatch, ...next }: Member): Member {
  if (!logPatch) return next;
  const old = before?.find((m) => m.id === next.id);
  return { ...next, log: applyListPatch(old?.log, logPatch.removed, logPatch.entries) };
}

/** Returns a copy of `old` without the elements at the indexes `removed`, followed by `added`. */
function applyListPatch<T>(old: T[] | undefined, removed: number[], added: T[]): T[] {
  return (old ?? []).filter((_, i) => !removed.includes(i)).concat(added);
}

/** The state of another branch (alternative continuation) of a run, shown next to the current branch. */
type Comparison = NonNullable<Frame["comparison"]>;

/**
 * Decodes the delta-encoded state of a side-by-side branch comparison, by applying `tracksPatch` to the
 * timeline data of the previous update, `before`.
 */
function mergeComparison(before: Comparison | undefined, { tracksPatch, ...next }: Comparison): Comparison {
  const tracks = mergeTracks(before?.tracks, next.tracks, tracksPatch);
  return { ...next, ...(tracks && { tracks }) };
}

/**
 * Returns the timeline's tracks: `full` if the engine sent them whole, or else `before` with `patch`
 * applied. Unchanged lists keep their object identity.
 */
function mergeTracks(
  before: Tracks | undefined,
  full: Tracks | undefined,
  patch: TracksPatch | undefined,
): Tracks | undefined {
  if (full) return full;
  if (!before || !patch) return before;
  return {
    ...before,
    roles: applyTrackPatch(before.roles, patch.rolesRemoved, patch.rolesAt, patch.roles),
    faults: applyTrackPatch(before.faults, patch.faultsRemoved, patch.faultsAt, patch.faults),
    ops: applyTrackPatch(before.ops, patch.opsRemoved, patch.opsAt, patch.ops),
    violation: patch.violation,
  };
}

/** Returns `old` without its first `removed` elements, and with each items[i] then stored at index at[i]. */
function applyTrackPatch<T>(old: T[], removed: number, at: number[], items: T[]): T[] {
  if (removed === 0 && at.length === 0) return old;
  const result = old.slice(removed);
  at.forEach((index, i) => {
    result[index] = items[i] as T;
  });
  return result;
}
