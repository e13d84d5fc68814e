import type { Frame, Line } from "../engine/types";

/** A line of the story, and the number of similar lines before it that are hidden. */
export interface StoryLine {
  line: Line;
  before: number;
}

/** Of several answers or refusals in a row, only this many are shown. */
const mostInARow = 2;

/** The lines to show, the newest first. Unless all is set, repeated answers are hidden, so that they do not displace events of the cluster. */
export function shownLines(story: readonly Line[], all: boolean): StoryLine[] {
  const list: StoryLine[] = [];
  let row = 0;
  for (const line of story.toReversed()) {
    const last = list.at(-1);
    row = line.kind === last?.line.kind ? row + 1 : 1;
    const routine = line.kind === "answer" || line.kind === "refused";
    if (last && !all && routine && row > mostInARow) last.before++;
    else list.push({ line, before: 0 });
  }
  return list;
}

/** The lines of the story after a time. */
export function since(story: Line[], time: number): Line[] {
  return story.filter((line) => line.time > time);
}

/** What screen readers say about the events after a time: only the last three, because nobody would listen to more. */
export function narrate(frame: Frame, after: number): string {
  const fresh = since(frame.story, after);
  if (fresh.length === 0) return "";
  const last = fresh.slice(-3).map((line) => line.text);
  const skipped = fresh.length - last.length;
  return [...(skipped > 0 ? [`${skipped} more events.`] : []), ...last].join(" ");
}
