import type { Frame, TraceLine } from "../engine/types";

/** A line of the event log, and the number of similar lines before it that are hidden. */
export interface StoryLine {
  line: TraceLine;
  before: number;
}

/** The maximum number of consecutive responses or rejections to show. */
const mostInARow = 2;

/**
 * Returns the lines to show, newest first. Unless all is set, runs of responses are collapsed, so that they
 * do not displace cluster events.
 */
export function shownLines(story: readonly TraceLine[], all: boolean): StoryLine[] {
  const list: StoryLine[] = [];
  let row = 0;
  for (const line of story.toReversed()) {
    const last = list.at(-1);
    row = line.kind === last?.line.kind ? row + 1 : 1;
    const routine = line.kind === "response" || line.kind === "refused";
    if (last && !all && routine && row > mostInARow) last.before++;
    else list.push({ line, before: 0 });
  }
  return list;
}

/** Returns the lines later than the given time. */
export function since(story: TraceLine[], time: number): TraceLine[] {
  return story.filter((line) => line.time > time);
}

/** Summarizes the events after a time for screen readers. Only the last three are read out. */
export function narrate(frame: Frame, after: number): string {
  const fresh = since(frame.trace, after);
  if (fresh.length === 0) return "";
  const last = fresh.slice(-3).map((line) => line.text);
  const skipped = fresh.length - last.length;
  return [...(skipped > 0 ? [`${skipped} more events.`] : []), ...last].join(" ");
}
