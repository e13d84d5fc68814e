import type { Page } from "../engine/question-page";
import { type Question, questions, topics } from "../lab/questions";
import { QuestionPicture } from "../questions/picture";
import { pageUrl } from "../shared/site";

/** The recordings of the questions that illustrate the topics, one for each. */
const covers = import.meta.glob<Page>("../../engine/questions/{split-brain,no-quorum,revisions,race}.json", {
  import: "default",
  eager: true,
});

function coverOf({ name, isAboutStore }: Question) {
  const page = covers[`../../engine/questions/${name}.json`];
  return page && <QuestionPicture page={page} isAboutStore={isAboutStore} />;
}

export function Questions() {
  return (
    <section id="questions">
      <h2>Questions</h2>
      <p class="lede">Each question comes with a short answer and a run that demonstrates it.</p>
      <div class="tiles topics">
        {topics.map((topic) => {
          const own = questions.filter((question) => question.topic === topic);
          return (
            <section key={topic.title} class="tile">
              {own.map(coverOf).find(Boolean)}
              <h3>{topic.title}</h3>
              <ul class="links">
                {own.map(({ name, title }) => (
                  <li key={name}>
                    <a href={pageUrl("questions", name)}>{title}</a>
                  </li>
                ))}
              </ul>
            </section>
          );
        })}
      </div>
    </section>
  );
}
