import { share } from "./structural-sharing";
import type { Frame, Member, Tracks, TracksPatch } from "./types";

/**
 * Completes a frame from the engine. Unchanged parts are absent, so they are copied from the
 * previous frame, and patches are applied to its lists. Equal parts stay the same objects.
 */
export function merge(before: Frame | null, frame: Frame): Frame {
  return { ...share(before, applyDeltas(before, frame)) };
}

function applyDeltas(before: Frame | null, frame: Frame): Frame {
  const { tracksPatch, tracePatch, ...next } = frame;
  const tracks = mergeTracks(before?.tracks, next.tracks, tracksPatch);
  const scenario = next.scenario ?? before?.scenario;
  const saved = next.saved ?? before?.saved;
  return {
    ...next,
    members: next.members.map((m) => mergeMember(before?.members, m)),
    trace: tracePatch ? applyListPatch(before?.trace, tracePatch.removed, tracePatch.lines) : next.trace,
    ...(tracks && { tracks }),
    ...(next.comparison && { comparison: mergeComparison(before?.comparison, next.comparison) }),
    ...(scenario !== undefined && { scenario }),
    ...(saved !== undefined && { saved }),
  };
}

function mergeMember(before: Member[] | undefined, { logPatch, ...next }: Member): Member {
  if (!logPatch) return next;
  const old = before?.find((m) => m.id === next.id);
  return { ...next, log: applyListPatch(old?.log, logPatch.removed, logPatch.entries) };
}

/** Applies a patch: removes the elements at the given indexes and appends new ones. */
function applyListPatch<T>(old: T[] | undefined, removed: number[], added: T[]): T[] {
  return (old ?? []).filter((_, i) => !removed.includes(i)).concat(added);
}

type Comparison = NonNullable<Frame["comparison"]>;

function mergeComparison(before: Comparison | undefined, { tracksPatch, ...next }: Comparison): Comparison {
  const tracks = mergeTracks(before?.tracks, next.tracks, tracksPatch);
  return { ...next, ...(tracks && { tracks }) };
}

/** Applies the patch of the timeline's tracks. Unchanged lists stay the same objects. */
function mergeTracks(
  before: Tracks | undefined,
  full: Tracks | undefined,
  p: TracksPatch | undefined,
): Tracks | undefined {
  if (full) return full;
  if (!before || !p) return before;
  return {
    ...before,
    roles: applyTrackPatch(before.roles, p.rolesRemoved, p.rolesAt, p.roles),
    faults: applyTrackPatch(before.faults, p.faultsRemoved, p.faultsAt, p.faults),
    ops: applyTrackPatch(before.ops, p.opsRemoved, p.opsAt, p.ops),
    violation: p.violation,
  };
}

/** Applies a patch that removes the first elements and then sets some others. */
function applyTrackPatch<T>(old: T[], removed: number, at: number[], items: T[]): T[] {
  if (removed === 0 && at.length === 0) return old;
  const result = old.slice(removed);
  at.forEach((index, i) => {
    result[index] = items[i] as T;
  });
  return result;
}
