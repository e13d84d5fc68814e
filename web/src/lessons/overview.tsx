import { pageUrl } from "../shared/site";
import { SiteHeader } from "../shared/site-header";
import { termClass } from "../shared/term";
import { lessons } from "./lessons";
import { completedLessons } from "./progress";

/** The headings of the lesson overview, one for every groupSize consecutive lessons. */
const groupTitles = ["Agree", "Keep going", "Write clients", "Build and break"];

/** The number of lessons under each heading of the overview. */
const groupSize = 4;

/** The list of lessons. Completed ones have a solid border, and the next one has a ring. */
export function Overview() {
  const next = lessons.find((l) => !completedLessons.value.includes(l.name));
  const count = lessons.filter((l) => completedLessons.value.includes(l.name)).length;
  return (
    <>
      <SiteHeader current="lessons" />
      <main class="overview">
        <div class="head">
          <div>
            <h1>Sixteen lessons</h1>
            <p>
              Each builds on the ones before. All of them take less than two hours.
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
          {groupTitles.map((title, i) => (
            <section key={title}>
              <h2>{title}</h2>
              <ol class={termClass(i + 1)} start={i * groupSize + 1}>
                {lessons
                  .filter((l) => Math.floor((l.number - 1) / groupSize) === i)
                  .map((l) => {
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
            </section>
          ))}
        </div>
      </main>
    </>
  );
}
