import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { casTrack, exercises, ownTaskUrl, raftTrack, type Track } from "../lessons/course";
import { coreLessons, lessons } from "../lessons/lessons";
import { lastMoveTime, readCompleted } from "../lessons/progress";
import type { Entry } from "../lessons/text-types";
import { Icon } from "../shared/figure/targets";
import { CompareAndSwapPicture, ElectionPicture } from "../shared/pictures";
import { endingUrl, pageUrl, rulesUrl } from "../shared/site";
import { changes } from "../shared/storage";
import { termClass } from "../shared/term";

const furtherLessons = lessons.slice(coreLessons.length);

export function Courses() {
  const completed = useCompleted();
  return (
    <div class="tiles">
      <Course
        track={raftTrack}
        sequel={furtherLessons}
        about="Break it and fix it, eight times."
        picture={<ElectionPicture />}
        color={1}
        completed={completed}
      >
        <summary>{furtherLessons.length} more lessons and Figure 2</summary>
        <LessonList entries={furtherLessons} color={2} completed={completed} />
        <ul class="links columns">
          <li>
            <a href={endingUrl()}>Your algorithm</a>
          </li>
          <li>
            <a href={rulesUrl()}>Write Figure 2</a>
          </li>
        </ul>
      </Course>
      <Course
        track={casTrack}
        about="Write correct clients."
        picture={<CompareAndSwapPicture />}
        color={3}
        completed={completed}
      >
        <summary>{exercises.length} exercises</summary>
        <ul class="links columns">
          {exercises.map(({ name, title }) => (
            <li key={name} class={completed.includes(name) ? "done" : undefined}>
              <a href={pageUrl("lessons", name)}>{title}</a>
              {completed.includes(name) && <small> solved</small>}
            </li>
          ))}
          <li>
            <a href={ownTaskUrl()}>Open a task file</a>
          </li>
        </ul>
      </Course>
    </div>
  );
}

/** Stands for the learner's progress in the first render, which has to match the HTML. */
const unknown: readonly string[] = [];

/** Returns the names of the completed lessons, whichever tab completes them. */
function useCompleted(): readonly string[] {
  const [completed, setCompleted] = useState(unknown);
  useLayoutEffect(() => {
    return changes.subscribe(() => setCompleted(readCompleted()));
  }, []);
  return completed;
}

interface LessonListProps {
  entries: readonly Entry[];
  /** The term whose color the lessons' numbers have. */
  color: number;
  completed: readonly string[];
}

interface CourseProps extends Omit<LessonListProps, "entries"> {
  track: Track;
  /** The lessons that "Continue" leads to once the track is complete. */
  sequel?: readonly Entry[];
  about: string;
  picture: ComponentChildren;
  /** The part that is folded away, beginning with its summary. */
  children: ComponentChildren;
}

function Course({ track, sequel = [], about, picture, color, completed, children }: CourseProps) {
  const all = [...track.entries, ...sequel];
  const left = all.filter(({ name }) => !completed.includes(name));
  const begun = completed === unknown ? [] : left.filter(({ name }) => lastMoveTime(name) >= 0);
  const next = begun.toSorted((a, b) => lastMoveTime(b.name) - lastMoveTime(a.name))[0] ?? left[0];
  const action = left.length < all.length || begun.length > 0 ? "Continue" : "Start";
  const minutes = track.entries.reduce((sum, entry) => sum + entry.minutes, 0);
  return (
    <section class="tile course">
      {picture}
      <div class="course-head">
        <div>
          <h2>{track.title}</h2>
          <p>
            {about} About {minutes}&nbsp;minutes.
          </p>
        </div>
        {next && (
          <a
            class="primary-button"
            href={pageUrl("lessons", next.name)}
            aria-label={`${action}: ${track.title}`}
          >
            {action}
          </a>
        )}
      </div>
      <LessonList entries={track.entries} color={color} completed={completed} />
      <details>{children}</details>
    </section>
  );
}

function LessonList({ entries, color, completed }: LessonListProps) {
  return (
    <ol class={`lessons columns ${termClass(color)}`}>
      {entries.map(({ name, number, title, objective, minutes }) => {
        const isDone = completed.includes(name);
        return (
          <li key={name} class={isDone ? "done" : undefined}>
            <a href={pageUrl("lessons", name)} title={`${objective} About ${minutes} minutes.`}>
              <i>{number}</i> {title}
              {isDone && <Icon name="keep" />}
              {isDone && <span class="visually-hidden">(completed)</span>}
            </a>
          </li>
        );
      })}
    </ol>
  );
}
