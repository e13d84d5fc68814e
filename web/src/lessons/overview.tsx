import { endingUrl, pageUrl, rulesUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { termClass } from "../shared/term";
import { casTrack, exercises, ownTaskUrl, raftTrack } from "./course";
import { coreLessons, lessons } from "./lessons";
import { completedLessons } from "./progress";

/** The parts of the course. */
const parts = [
  {
    title: raftTrack.title,
    text: "Break it and fix it, eight times.",
    list: coreLessons,
    End: EndOfRaft,
  },
  {
    title: "Going further",
    text: "What a real cluster needs as well.",
    list: lessons.filter((l) => !coreLessons.includes(l)),
  },
  {
    title: casTrack.title,
    text: "Write correct clients. It needs no Raft.",
    list: casTrack.entries,
    End: ExerciseList,
  },
];

/**
 * The list of lessons. Completed ones have a solid border, and the next one of each track has a ring. `unknownName` is
 * what the URL names instead of a lesson, or "".
 */
export function Overview({ unknownName }: { unknownName: string }) {
  const isDone = ({ name }: { name: string }) => completedLessons.value.includes(name);
  const all = [...lessons, ...casTrack.entries];
  const count = all.filter(isDone).length;
  const tracks = Object.entries({ Raft: lessons, "compare-and-swap": casTrack.entries }).map(
    ([subject, list]) => ({
      label: `${list.some(isDone) ? "Continue" : "Start"} ${subject}`,
      next: list.find((l) => !isDone(l)),
    }),
  );
  return (
    <>
      <SiteHeader current="Learn" />
      <main class="overview">
        <div class="head">
          <div>
            <h1>Learn Raft and compare-and-swap</h1>
            {unknownName && (
              <p role="alert">There is no lesson “{unknownName}”. Choose one from the list below.</p>
            )}
            <p>
              {all.length} lessons in two tracks. You can start with either.
              {count > 0 && ` You have done ${count}.`}{" "}
              <button type="button" class="link-button print" onClick={() => print()}>
                Print
              </button>
            </p>
          </div>
          {tracks.map(
            ({ label, next }) =>
              next && (
                <a key={label} class="primary-button" href={pageUrl("lessons", next.name)}>
                  {label}
                </a>
              ),
          )}
        </div>
        <div class="lesson-groups">
          {parts.map(({ title, text, list, End }, i) => (
            <section key={title}>
              <h2>{title}</h2>
              <p>{text}</p>
              <ol class={termClass(i + 1)}>
                {list.map((l) => {
                  const isNext = tracks.some(({ next }) => l === next);
                  return (
                    <li key={l.name} class={isDone(l) ? "done" : isNext ? "now" : ""}>
                      <a href={pageUrl("lessons", l.name)}>
                        <i>{l.number}</i>
                        <b>
                          {l.title} <small>{l.minutes} min</small>
                        </b>
                        {isDone(l) && <span class="visually-hidden">Done.</span>}
                        <span>{l.objective}</span>
                      </a>
                    </li>
                  );
                })}
              </ol>
              {End && <End />}
            </section>
          ))}
        </div>
      </main>
      <SiteFooter />
    </>
  );
}

function EndOfRaft() {
  return (
    <div class="exercise-list">
      <h3>The end</h3>
      <ul>
        <li>
          <a href={endingUrl()}>Your algorithm</a>
        </li>
        <li>
          <a href={rulesUrl()}>Write Figure 2, and watch the fuzzer break it</a>
        </li>
        <li>
          <a href={pageUrl("logs", "practice=1")}>Practise on tables of logs</a>
        </li>
      </ul>
    </div>
  );
}

function ExerciseList() {
  return (
    <div class="exercise-list">
      <h3>Exercises</h3>
      <ul>
        {exercises.map(({ name, title }) => (
          <li key={name}>
            <a href={pageUrl("lessons", name)}>{title}</a>
            {completedLessons.value.includes(name) && <small> solved</small>}
          </li>
        ))}
        <li>
          <a href={ownTaskUrl()}>Open a task file</a>
        </li>
      </ul>
    </div>
  );
}
