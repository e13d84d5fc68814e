import { Fragment } from "preact";
import { lessonBugs } from "../engine/lesson-bugs";
import { pageUrl } from "../shared/site";
import type { LessonText } from "./text-types";

/** Links to the pages of the known bugs that break what the lesson teaches, if it names any. */
export function LessonBugs({ text }: { text: LessonText }) {
  if (text.bugs.length === 0) return null;
  return (
    <p class="soft">
      How this can go wrong:{" "}
      {text.bugs.map((name, i) => (
        <Fragment key={name}>
          {i > 0 && " · "}
          <a href={pageUrl("bugs", name)}>{lessonBugs[name]?.title}</a>
        </Fragment>
      ))}
    </p>
  );
}
