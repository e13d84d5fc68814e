import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { EmbedButton } from "../../shared/embed-button";
import { pageUrl } from "../../shared/site";
import { coreLessons } from "../lessons";
import { useShortcuts } from "../shortcuts";
import { Board } from "./board";
import { Buttons, nextAction } from "./buttons";
import { type Lesson, type RaftLessonProps, useLesson } from "./lesson";
import { formatPlace } from "./place";
import { Choice, Moves, Names } from "./story";
import { Strip } from "./strip";

/** A Raft lesson: break the system, try fixes against that attack, and learn the name of the one that holds. */
export function RaftLesson(props: RaftLessonProps) {
  const lesson = useLesson(props);
  const { text, place, run, homework } = lesson;
  useShortcuts({ next: nextAction(lesson), back: lesson.back });
  const story = useRef<HTMLDivElement>(null);
  useAttention(story, lesson);

  const [sentence, tone] = keyOf(lesson);
  return (
    <div class="invent">
      <Header lesson={lesson} />
      <main>
        <div class="story" ref={story}>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it can scroll. */}
          <section class="story-text" aria-label="The lesson" aria-live="polite" tabIndex={0}>
            <h1>{place.phase === "named" ? text.summary.title : text.title}</h1>
            {place.phase === "run" && <Moves lesson={lesson} />}
            {place.phase === "choose" && <Choice lesson={lesson} />}
            {place.phase === "named" && (
              <Names text={text} why={run.why}>
                <LabLink lesson={lesson} />
              </Names>
            )}
          </section>
          <Buttons lesson={lesson} />
        </div>
        <section
          class={`story-stage${run.topics.includes("indexes") ? " aligned" : ""}`}
          aria-label="The run"
        >
          <p class={`story-key ${tone}`} role="status">
            {sentence}
          </p>
          <Board lesson={lesson} />
        </section>
      </main>
      {!homework && <Strip current={text} isSolved={place.isSolved} />}
    </div>
  );
}

function Header({ lesson }: { lesson: Lesson }) {
  const { text, place, homework } = lesson;
  const where = coreLessons.includes(text)
    ? `Invent Raft · Lesson ${text.number} of ${coreLessons.length}`
    : `Going further · Lesson ${text.number}`;
  return (
    <header class="site-header">
      <a class="brand" href={pageUrl("front")}>
        cas<b>taway</b>
      </a>
      <a class="back" href={pageUrl("lessons")} title="All lessons">
        {homework ? `Homework: lesson ${text.number}` : where}
      </a>
      {!homework && (
        <div class="controls">
          <EmbedButton key={formatPlace(place)} title={text.title} label="Embed" state={formatPlace(place)} />
          <LabLink lesson={lesson} />
        </div>
      )}
    </header>
  );
}

/** Opens the run in the lab, at the moment that the figure shows. */
function LabLink({ lesson }: { lesson: Lesson }) {
  return (
    <a class="link-button lab-link" href={pageUrl("lab", lesson.view.link)}>
      Open in the lab
    </a>
  );
}

/** Returns the sentence above the figure, and its class: first the dare, and then the outcome. */
function keyOf({ page, place, run, view, result, decision }: Lesson): [string, string] {
  if (place.phase === "named") return [run.outcome, "good"];
  if (result === "broken") return [view.win?.text ?? run.outcome, "bad"];
  if (result === "held" && (!run.level || run.improves)) return [run.outcome, "good"];
  if (result === "held") return ["It stops this attack. Does it stop every attack?", "open"];
  if (decision) return [decision.text, "decision"];
  if (place.run === 0) return [run.title, ""];

  const sentences = {
    you: place.isSolved ? "Bonus: can you break the rule that you rejected?" : "Can you break this rule?",
    show: page.runs[0]?.level ? "This time, we make the moves." : "Same moves, new rule. Does it hold?",
    replay: `${place.isOwnAttack ? "Your" : "The same"} attack, new rule. Does it hold?`,
    counter: "Not so fast. Here is our attack on it.",
  };
  return [sentences[place.source], ""];
}

/** Scrolls the newest text into view, and keeps the focus where the next key press is needed. */
function useAttention(story: RefObject<HTMLElement | null>, lesson: Lesson): void {
  const { place, result, hint, finishedBeats, isPending, isPlaying } = lesson;
  const hasNews = place.phase === "run" && (place.moves.length > 0 || !!hint || isPending);
  const isFirst = useRef(true);
  useLayoutEffect(() => {
    const find = (selector: string) => story.current?.querySelector<HTMLElement>(selector);
    const box = find(".story-text");
    box?.scrollTo(0, hasNews ? box.scrollHeight : 0);

    // No fix gets the focus, because a second press of the same key would choose it.
    const hasLostFocus = document.activeElement === document.body;
    if (!isFirst.current && place.phase === "choose") box?.focus();
    else if (!isFirst.current && hasLostFocus) (find(".primary-button") ?? box)?.focus();
    isFirst.current = false;
  }, [story, hasNews, place, result, hint, finishedBeats, isPending, isPlaying]);
}
