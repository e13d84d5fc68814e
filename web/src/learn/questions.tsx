import { questions, topics } from "../lab/questions";
import { LockPicture, NoQuorumPicture, RevisionsPicture, SplitPicture } from "../shared/pictures";
import { questionUrl } from "../shared/site";

/** Each topic gets the picture of one of its questions. */
const pictures = {
  "split-brain": <SplitPicture />,
  "no-quorum": <NoQuorumPicture />,
  revisions: <RevisionsPicture width={250} />,
  "lost-lock": <LockPicture />,
};

export function Questions() {
  return (
    <section id="questions">
      <h2>Questions</h2>
      <p class="lede">Each has a short answer and a run that demonstrates it.</p>
      <div class="tiles topics">
        {topics.map((topic) => {
          const own = questions.filter((question) => question.topic === topic);
          const cover = Object.entries(pictures).find(([name]) =>
            own.some((question) => question.name === name),
          );
          return (
            <section key={topic.title} class="tile">
              {cover?.[1]}
              <h3>{topic.title}</h3>
              <ul class="links">
                {own.map(({ name, title }) => (
                  <li key={name}>
                    <a href={questionUrl(name)}>{title}</a>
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
