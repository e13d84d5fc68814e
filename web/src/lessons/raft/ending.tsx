import { pageUrl, rulesUrl } from "../../shared/site";
import { SiteFooter, SiteHeader } from "../../shared/site-header";
import { coreLessons, lessons } from "../lessons";
import { savedAttack } from "../progress";
import { useShortcuts } from "../shortcuts";
import type { LessonText } from "../text-types";

/** The end of the Raft track: the eight rules, each beside the attack with which the learner has shown the need for it. */
export function Ending() {
  const further = lessons[coreLessons.length];
  useShortcuts({});
  return (
    <>
      <SiteHeader current="Learn" />
      <main class="ending">
        <h1>Your algorithm: Raft</h1>
        <ol>
          {coreLessons.map((lesson) => (
            <li key={lesson.name}>
              <p>
                <a href={pageUrl("lessons", lesson.name)}>
                  {lesson.number}. {lesson.ruleName}
                </a>{" "}
                {lesson.rule}
              </p>
              <Attack lesson={lesson} />
            </li>
          ))}
        </ol>
        <nav aria-label="What to do next">
          <a href={pageUrl("lab")}>
            <b>Open the lab →</b> Make any move you like and switch your eight rules on or off.
          </a>
          <a href={rulesUrl()}>
            <b>Write Figure 2 →</b> State your rules as precisely as the Raft paper does.
          </a>
          <a href={pageUrl("lessons", further?.name)}>
            <b>Go further →</b> Learn about reads, snapshots, and new members.
          </a>
        </nav>
      </main>
      <SiteFooter />
    </>
  );
}

function Attack({ lesson }: { lesson: LessonText }) {
  const sentences = savedAttack(lesson.name);
  return sentences ? (
    <p>
      Your attack: {sentences.slice(0, -1).join(" ")} <b>{sentences.at(-1)}</b>
    </p>
  ) : (
    <p>
      What goes wrong without it? Try <a href={pageUrl("lessons", lesson.name)}>{lesson.title}</a>.
    </p>
  );
}
