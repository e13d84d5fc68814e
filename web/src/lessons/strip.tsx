import { pageUrl, rulesUrl } from "../shared/site";
import { raftTrack, type Track } from "./course";
import { completedLessons } from "./progress";
import type { Entry } from "./text-types";

/** The rules of a track that the current lesson builds on or the learner has found. Only the found ones are green. */
export function Strip({ track, current, isSolved }: { track: Track; current: Entry; isSolved: boolean }) {
  return (
    <nav class="strip" aria-label={track.collection}>
      <b>{track.collection}</b>
      <ol>
        {track.entries.map((lesson) => {
          const isCurrent = lesson === current;
          const isEarned = isCurrent ? isSolved : completedLessons.value.includes(lesson.name);
          const hasRule = isEarned || lesson.number < current.number;
          return (
            <li key={lesson.name} class={isEarned ? "earned" : ""}>
              <a
                href={pageUrl("lessons", lesson.name)}
                title={hasRule ? lesson.rule : lesson.title}
                aria-current={isCurrent ? "step" : undefined}
              >
                <b>{lesson.number}</b>
                {(hasRule || isCurrent) && <span>{hasRule ? lesson.ruleName : "no rule yet"}</span>}
              </a>
            </li>
          );
        })}
      </ol>
      {track === raftTrack && <a href={rulesUrl()}>Write Figure 2 →</a>}
    </nav>
  );
}
