import type { Frame, TraceLine } from "../engine/types";

/** A line of the event log, and the number of similar lines before it that are hidden. */
interface EventLogLine {
  line: TraceLine;
  hiddenBefore: number;
}

/** The event log collapses consecutive client responses or rejections beyond this number. */
const maxConsecutive = 2;

/**
 * Returns the event log's lines, newest first. Unless `showAll` is set, consecutive client responses are
 * collapsed, so that they do not displace cluster events.
 */
export function visibleLines(trace: readonly TraceLine[], showAll: boolean): EventLogLine[] {
  const list: EventLogLine[] = [];
  let consecutive = 0;
  for (const line of trace.toReversed()) {
    const last = list.at(-1);
    consecutive = line.kind === last?.line.kind ? consecutive + 1 : 1;
    const routine = line.kind === "response" || line.kind === "refused";
    if (last && !showAll && routine && consecutive > maxConsecutive) last.hiddenBefore++;
    else list.push({ line, hiddenBefore: 0 });
  }
  return list;
}

/** Returns the lines of `trace` later than `time`, in simulated nanoseconds. */
function linesAfter(trace: TraceLine[], time: number): TraceLine[] {
  return trace.filter((line) => line.time > time);
}

/**
 * Returns screen reader text for the events later than the simulated time `after`: the last three in full,
 * and a count of the rest.
 */
export function summarizeEvents(frame: Frame, after: number): string {
  const fresh = linesAfter(frame.trace, after);
  if (fresh.length === 0) return "";
  const last = fresh.slice(-3).map((line) => line.text);
  const skipped = fresh.length - last.length;
  return [...(skipped > 0 ? [`${skipped} more events.`] : []), ...last].join(" ");
}
