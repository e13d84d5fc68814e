import { share } from "./structural-sharing";
import type { Frame, Member, Tracks, TracksPatch } from "./types";

/**
 * Completes a frame from the engine. Unchanged parts are absent, so they are copied from the
 * previous frame, and patches are applied to its lists. Go's empty lists, which arrive as null,
 * become empty arrays. Equal parts stay the same objects.
 */
export function merge(before: Frame | null, frame: Frame): Frame {
  return { ...share(before, complete(before, frame)) };
}

function complete(before: Frame | null, frame: Frame): Frame {
  const { tracksPatch, storyPatch, ...next } = frame;
  const tracks = mergeTracks(before?.tracks, next.tracks, tracksPatch);
  const scenario = next.scenario ?? before?.scenario;
  const saved = next.saved ?? before?.saved;
  return {
    ...next,
    members: list(next.members).map((m) => mergeMember(before?.members, m)),
    cuts: list(next.cuts),
    messages: list(next.messages),
    story: storyPatch ? patched(before?.story, storyPatch.gone, storyPatch.lines) : list(next.story),
    console: list(next.console),
    branches: list(next.branches),
    verdict: { ...next.verdict, checks: list(next.verdict?.checks) },
    store: { ...next.store, keys: list(next.store.keys) },
    ...(tracks && { tracks }),
    ...(next.comparison && { comparison: mergeComparison(before?.comparison, next.comparison) }),
    ...(scenario !== undefined && { scenario }),
    ...(saved !== undefined && { saved }),
  };
}

function mergeMember(before: Member[] | undefined, { logPatch, ...next }: Member): Member {
  if (!logPatch) return { ...next, log: list(next.log) };
  const old = before?.find((m) => m.id === next.id);
  return { ...next, log: patched(old?.log, logPatch.gone, logPatch.entries) };
}

/** Applies a patch: removes the elements at the given indexes and appends new ones. */
function patched<T>(old: T[] | undefined, gone: number[], added: T[]): T[] {
  return list(old)
    .filter((_, i) => !gone.includes(i))
    .concat(added);
}

type Comparison = NonNullable<Frame["comparison"]>;

function mergeComparison(before: Comparison | undefined, { tracksPatch, ...next }: Comparison): Comparison {
  const tracks = mergeTracks(before?.tracks, next.tracks, tracksPatch);
  return { ...next, ...(tracks && { tracks }) };
}

/** Applies the patch of the timeline's tracks. Unchanged lists stay the same objects. */
function mergeTracks(
  before: Tracks | undefined,
  whole: Tracks | undefined,
  p: TracksPatch | undefined,
): Tracks | undefined {
  if (whole) return { ...whole, ...lists(whole) };
  if (!before || !p) return before;
  return {
    ...before,
    roles: replaced(before.roles, p.rolesGone, p.rolesAt, p.roles),
    faults: replaced(before.faults, p.faultsGone, p.faultsAt, p.faults),
    ops: replaced(before.ops, p.opsGone, p.opsAt, p.ops),
    violation: p.violation,
  };
}

/** Applies a patch that removes the first elements and then sets some others. */
function replaced<T>(old: T[], gone: number, at: number[], items: T[]): T[] {
  if (gone === 0 && at.length === 0) return old;
  const result = old.slice(gone);
  at.forEach((place, i) => {
    result[place] = items[i] as T;
  });
  return result;
}

function lists(tracks: Tracks) {
  return {
    roles: list(tracks.roles),
    faults: list(tracks.faults).map((f) => ({ ...f, members: list(f.members) })),
    ops: list(tracks.ops),
    clients: list(tracks.clients),
    marks: list(tracks.marks),
  };
}

function list<T>(items: T[] | null | undefined): T[] {
  return items ?? [];
}
