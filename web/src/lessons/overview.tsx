import { exercises, exerciseUrl, isSolved } from "../exercises/catalog";
import { pageUrl, rulesUrl } from "../shared/site";
import { SiteHeader } from "../shared/site-header";
import { termClass } from "../shared/term";
import { coreLessons, lessons } from "./lessons";
import { completedLessons } from "./progress";

/** The parts of the course. */
const parts = [
  {
    title: "Invent Raft",
    text: "Break it and fix it, eight times.",
    list: coreLessons,
    End: FinalExercise,
  },
  {
    title: "Going further",
    text: "What a real cluster needs as well.",
    list: lessons.filter((l) => l.track === "raft" && !coreLessons.includes(l)),
  },
  {
    title: "Transactions and CAS",
    text: "How to write correct clients. It needs no Raft.",
    list: lessons.filter((l) => l.track === "cas"),
    End: ExerciseList,
  },
];

/**
 * The list of lessons. Completed ones have a solid border, and the next one has a ring. `unknownName` is
 * what the URL names instead of a lesson, or "".
 */
export function Overview({ unknownName }: { unknownName: string }) {
  const next = lessons.find((l) => !completedLessons.value.includes(l.name));
  const count = lessons.filter((l) => completedLessons.value.includes(l.name)).length;
  return (
    <>
      <SiteHeader current="lessons" />
      <main class="overview">
        <div class="head">
          <div>
            <h1>Learn Raft and compare-and-swap</h1>
            {unknownName && (
              <p role="alert">There is no lesson “{unknownName}”. Choose one from the list below.</p>
            )}
            <p>
              {lessons.length} lessons in two tracks. You can start with either.
              {count > 0 && ` You have done ${count}.`}{" "}
              <button type="button" class="link-button print" onClick={() => print()}>
                Print
              </button>
            </p>
          </div>
          {next && (
            <a class="primary-button" href={pageUrl("lessons", next.name)}>
              {count === 0 ? "Start" : "Continue"} with lesson {next.number}
            </a>
          )}
        </div>
        <div class="lesson-groups">
          {parts.map(({ title, text, list, End }, i) => (
            <section key={title}>
              <h2>{title}</h2>
              <p>{text}</p>
              <ol class={termClass(i + 1)}>
                {list.map((l) => {
                  const isDone = completedLessons.value.includes(l.name);
                  return (
                    <li key={l.name} class={isDone ? "done" : l === next ? "now" : ""}>
                      <a href={pageUrl("lessons", l.name)}>
                        <i>{l.number}</i>
                        <b>
                          {l.title} <small>{l.minutes} min</small>
                        </b>
                        {isDone && <span class="visually-hidden">Done.</span>}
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
    </>
  );
}

function FinalExercise() {
  return (
    <div class="exercise-list">
      <h3>Final exercise</h3>
      <ul>
        <li>
          <a href={rulesUrl()}>Write Figure 2, and watch the fuzzer break it</a>
        </li>
      </ul>
    </div>
  );
}

/** The transaction exercises, in the order of the lessons that lead to them. */
function ExerciseList() {
  const order = lessons.flatMap((l) => l.exercises);
  const position = (name: string) => (order.includes(name) ? order.indexOf(name) : order.length);
  return (
    <div class="exercise-list">
      <h3>Exercises</h3>
      <ul>
        {exercises
          .toSorted((a, b) => position(a.name) - position(b.name))
          .map(({ name, title }) => (
            <li key={name}>
              <a href={exerciseUrl(name)}>{title}</a>
              {isSolved(name) && <small> solved</small>}
            </li>
          ))}
        <li>
          <a href={exerciseUrl("")}>Open a task file</a>
        </li>
      </ul>
    </div>
  );
}
