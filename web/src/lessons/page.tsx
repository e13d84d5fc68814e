import { useLayoutEffect, useRef } from "preact/hooks";
import { meanings } from "../engine/properties";
import type { Frame } from "../engine/types";
import { Announcer } from "../shared/announcer";
import { openInLab } from "../shared/open-in-lab";
import { pageUrl } from "../shared/site";
import { Cluster } from "./cluster";
import { Goals } from "./goals";
import { lessons } from "./lessons";
import { markCompleted } from "./progress";
import { InlineText, Prose } from "./prose";
import { Question } from "./question";
import type { LessonRun, LessonStep } from "./run";
import { useShortcuts } from "./shortcuts";
import type { LessonText } from "./text-types";

/** A lesson's static text and its running simulation. */
interface LessonPageProps {
  text: LessonText;
  /** The lesson's simulation and progress; null during prerendering. */
  run: LessonRun | null;
}

/** A lesson: a quiz question, then goals to reach by acting on the cluster, then an explanation. */
export function LessonPage({ text, run }: LessonPageProps) {
  const step: LessonStep = run?.step.value ?? { at: "question" };
  const ended = step.at === "end";
  useShortcuts(run);
  // Record a completed lesson before the browser paints, in case the user leaves the page immediately.
  useLayoutEffect(() => {
    if (ended) markCompleted(text.name);
  }, [ended, text]);
  return (
    <>
      <LessonHeader text={text} run={run} step={step} />
      <main class="lesson">
        <article>
          <h1>{text.title}</h1>
          {run && step.at !== "question" && <GuessResult run={run} ended={ended} />}
          <StepText text={text} run={run} step={step} />
          {ended && run && <EndButtons text={text} run={run} />}
          <LecturerNotes text={text} />
        </article>
        <Stage run={run} />
      </main>
    </>
  );
}

/** The header: a link to the overview, the lesson's number, and a progress indicator. */
function LessonHeader({ text, run, step }: LessonPageProps & { step: LessonStep }) {
  const goals = text.goals.length;
  const position = step.at === "question" ? 0 : step.at === "end" ? goals + 1 : step.goal + 1;
  return (
    <header class="site-header">
      <a class="brand" href={pageUrl("front")}>
        cas<b>taway</b>
      </a>
      <a class="back" href={pageUrl("lessons")}>
        All lessons
      </a>
      <span class="lesson-number">
        Lesson {text.number} of {lessons.length}
      </span>
      {run && (
        <span class="dots" role="img" aria-label={`Step ${position + 1} of ${goals + 2}`}>
          {Array.from({ length: goals + 2 }, (_, i) => (
            <i key={i} class={i < position ? "past" : i === position ? "now" : ""} />
          ))}
        </span>
      )}
    </header>
  );
}

/**
 * Shows the user's answer to the lesson's opening quiz question. If `ended` is set, also shows the correct
 * answer.
 */
function GuessResult({ run, ended }: { run: LessonRun; ended: boolean }) {
  const choices = run.question.value?.choices ?? [];
  const guess = choices.find((c) => c.text === run.guess.value);
  const right = choices.find((c) => c.correct);
  if (!guess && !(ended && right)) return null;
  return (
    <p class="guess-result">
      {guess && <>You said: “{guess.text}”. </>}
      {ended && (guess?.correct ? <b>Right.</b> : right && <>It was: “{right.text}”.</>)}
    </p>
  );
}

/** The text of the current step: the introduction and question, a goal's instructions, or the explanation. */
function StepText({ text, run, step }: LessonPageProps & { step: LessonStep }) {
  const head = useRef<HTMLHeadingElement>(null);
  const position = step.at === "goal" ? step.goal : step.at;
  useHeadingFocus(head, position);
  const question = run?.question.value;
  if (step.at === "question") {
    return (
      <>
        <Prose blocks={text.intro} />
        {run && question && <Question question={question} onGuess={(text) => run.submitGuess(text)} />}
      </>
    );
  }
  const section = step.at === "end" ? text.explanation : text.goals[step.goal];
  return (
    <>
      {step.at === "end" && run && <Goals run={run} current={-1} />}
      <h2 ref={head} tabIndex={-1}>
        {section?.title}
      </h2>
      <Prose blocks={section?.blocks ?? []} />
      {step.at === "goal" && run && <Goals run={run} current={step.goal} />}
    </>
  );
}

/**
 * Focuses `heading` when `stepKey` changes, if the previous lesson step's focused element was removed. This
 * keeps keyboard users from losing their place.
 */
function useHeadingFocus(heading: { current: HTMLElement | null }, stepKey: unknown): void {
  useLayoutEffect(() => {
    const { activeElement: active } = document;
    if (!heading.current || (active && active !== document.body)) return;
    heading.current.focus({ preventScroll: true });
    heading.current.scrollIntoView({ block: "nearest" });
  }, [heading, stepKey]);
}

/** The buttons after a finished lesson: go to the next lesson, open the run in the lab, or start again. */
function EndButtons({ text, run }: { text: LessonText; run: LessonRun }) {
  const next = lessons[lessons.indexOf(text) + 1];
  return (
    <div class="button-row">
      <a class="primary-button" href={pageUrl("lessons", next?.name)}>
        {next ? `Next: ${next.title}` : "All lessons"}
      </a>
      <button
        type="button"
        class="link-button"
        onClick={() => void openInLab(run.player, run.player.frame.value?.time)}
      >
        Open in the lab
      </button>
      <button type="button" class="link-button" onClick={() => void run.start()}>
        Start again
      </button>
    </div>
  );
}

/** A collapsed section with the lesson's teaching notes. */
function LecturerNotes({ text }: { text: LessonText }) {
  return (
    <details class="notes">
      <summary>For the lecturer</summary>
      <dl>
        {text.notes.map(({ label, text: spans }) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>
              <InlineText spans={spans} />
            </dd>
          </div>
        ))}
      </dl>
    </details>
  );
}

/** The lesson's cluster diagram and the status line below it. */
function Stage({ run }: { run: LessonRun | null }) {
  const frame = run?.frame.value;
  return (
    <aside class="stage">
      {run && frame ? (
        <Cluster
          frame={frame}
          offers={run.offers.value}
          lessonClients={run.clients.value}
          onAct={(a) => void run.act(a)}
        />
      ) : (
        <div class="figure fig" />
      )}
      <div class="below">
        <p class="lesson-status">
          {run?.paused.value && <b>Paused. </b>}
          {run?.problem.value || (frame && describeState(frame))}
        </p>
        <p class="keys">
          <kbd>Space</kbd> pause <kbd>→</kbd> next step
        </p>
      </div>
      {run && <Announcer player={run.player} />}
    </aside>
  );
}

/** Returns a lesson's status line: the violated guarantee if there is one, or else a cluster summary. */
function describeState({ summary, verdict }: Frame): string {
  const violated = meanings[verdict.cause?.property ?? ""];
  if (violated) return `A guarantee is violated: “${violated}”`;
  return summary.charAt(0).toUpperCase() + summary.slice(1);
}
