import type { Frame, TraceLine } from "../engine/types";

/** A line of the event log, and the number of similar lines before it that are hidden. */
interface EventLogLine {
  line: TraceLine;
  hiddenBefore: number;
}

/** The maximum number of consecutive responses or rejections to show. */
const maxConsecutive = 2;

/**
 * Returns the lines to show, newest first. Unless all is set, runs of responses are collapsed, so that they
 * do not displace cluster events.
 */
export function visibleLines(trace: readonly TraceLine[], all: boolean): EventLogLine[] {
  const list: EventLogLine[] = [];
  let consecutive = 0;
  for (const line of trace.toReversed()) {
    const last = list.at(-1);
    consecutive = line.kind === last?.line.kind ? consecutive + 1 : 1;
    const routine = line.kind === "response" || line.kind === "refused";
    if (last && !all && routine && consecutive > maxConsecutive) last.hiddenBefore++;
    else list.push({ line, hiddenBefore: 0 });
  }
  return list;
}

/** Returns the lines later than the given time. */
function linesAfter(trace: TraceLine[], time: number): TraceLine[] {
  return trace.filter((line) => line.time > time);
}

/** Summarizes the events after a time for screen readers. Only the last three are read out. */
export function summarizeEvents(frame: Frame, after: number): string {
  const fresh = linesAfter(frame.trace, after);
  if (fresh.length === 0) return "";
  const last = fresh.slice(-3).map((line) => line.text);
  const skipped = fresh.length - last.length;
  return [...(skipped > 0 ? [`${skipped} more events.`] : []), ...last].join(" ");
}
