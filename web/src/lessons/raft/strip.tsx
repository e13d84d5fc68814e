import { pageUrl, rulesUrl } from "../../shared/site";
import { coreLessons } from "../lessons";
import { completedLessons } from "../progress";
import type { LessonText } from "../text-types";

/** The rules of the core path, as far as the current lesson has them or the learner has found them. */
export function Strip({ current, isSolved }: { current: LessonText; isSolved: boolean }) {
  return (
    <nav class="strip" aria-label="Your algorithm so far">
      <b>Your algorithm so far</b>
      <ol>
        {coreLessons.map((lesson) => {
          const isCurrent = lesson === current;
          const isEarned = isCurrent
            ? isSolved
            : lesson.number < current.number || completedLessons.value.includes(lesson.name);
          return (
            <li key={lesson.name} class={isEarned ? "earned" : ""}>
              <a
                href={pageUrl("lessons", lesson.name)}
                title={isEarned ? lesson.rule : lesson.title}
                aria-current={isCurrent ? "step" : undefined}
              >
                <b>{lesson.number}</b>
                {(isEarned || isCurrent) && <span>{isEarned ? lesson.ruleName : "no rule yet"}</span>}
              </a>
            </li>
          );
        })}
      </ol>
      <a href={rulesUrl()}>Write Figure 2 →</a>
    </nav>
  );
}
