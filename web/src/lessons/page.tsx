import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { exercises, exerciseUrl } from "../exercises/catalog";
import { EmbedButton } from "../shared/embed-button";
import { GoalLine } from "../shared/goal";
import { Prose } from "../shared/prose";
import { pageUrl, terminalUrl } from "../shared/site";
import { useMediaQuery } from "../shared/size";
import { LecturerNotes } from "./lecturer";
import { lessons } from "./lessons";
import { Narration, Trouble } from "./narration";
import { markCompleted } from "./progress";
import { Prediction, PredictionResult } from "./question";
import { Quiz } from "./quiz";
import { loadLesson, saveLesson } from "./saved-lesson";
import { useShortcuts } from "./shortcuts";
import type { StoreRun } from "./store/run";
import type { LessonText, Section } from "./text-types";

interface LessonPageProps {
  text: LessonText;
  run: StoreRun;
}

/** A lesson of the CAS track: an essay beside its figure, and then a quiz or an exercise. */
export function LessonPage(props: LessonPageProps) {
  const { text, run } = props;
  const [inQuiz, setInQuiz] = useState(false);
  useShortcuts(inQuiz ? {} : { back: () => void run.undo(), other: (key) => run.onKey(key) });
  return (
    <>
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
      </header>
      <main class="lesson" data-track={inQuiz ? "quiz" : text.track}>
        {inQuiz ? (
          <Quiz
            questions={text.questions}
            onPassed={() => markCompleted(text.name)}
            next={<NextLink text={text} />}
          />
        ) : (
          <Essay {...props} onQuiz={() => setInQuiz(true)} />
        )}
      </main>
    </>
  );
}

/** All of a lesson's text, with the current section marked, and the figure. */
function Essay({ text, run, onQuiz }: LessonPageProps & { onQuiz: () => void }) {
  const view = run.view.value;
  const isNarrow = useIsNarrow();
  const { current, next, isDone, replay } = useCurrentSection(text, run);
  // Record a completed lesson before the browser paints, in case the user leaves the page immediately.
  useLayoutEffect(() => {
    if (isDone && text.questions.length === 0) markCompleted(text.name);
  }, [isDone, text]);

  const movesUpTo = (goal: number) => text.goals.slice(0, goal + 1).flatMap((s) => s.moves ?? []);
  const last = text.goals.length;
  const narration = view && <Narration view={view} />;
  return (
    <>
      <h1>{text.title}</h1>
      <section class="stage" aria-label="The run">
        <Toolbar text={text} run={run} />
        <div class="scene">
          {run.stage()}
          <Trouble run={run} />
        </div>
        {isNarrow && narration}
      </section>
      <div class="lesson-text">
        <Prose blocks={text.intro} />
        <Guess text={text} run={run} reveal={isDone} />
        {text.goals.map((section, i) => {
          const goal = view?.goals[i];
          const show = () => replay(i, movesUpTo(i));
          return (
            <Part key={i} section={section} isCurrent={i === current} onShow={section.moves && show}>
              {goal && <GoalLine goal={goal} isNext={i === next} />}
              {!isNarrow && i === current && narration}
            </Part>
          );
        })}
        <Part section={text.summary}>
          <WaysOn text={text} onQuiz={onQuiz} />
        </Part>
        <Part section={text.reference}>
          <TerminalLink section={text.reference} />
        </Part>
        <LecturerNotes text={text} />
      </div>
      <p class="visually-hidden" role="status">
        {view && `${view.goals.filter((g) => g.reached).length} of ${last} goals reached`}
      </p>
    </>
  );
}

/**
 * Returns the index of the section that the figure is at, and that of
 * the next goal. `replay` makes moves on behalf of a section, which then stays the current one.
 */
function useCurrentSection(text: LessonText, run: StoreRun) {
  const [shown, setShown] = useState<{ section: number; moves: readonly string[] }>();
  const last = text.goals.length;
  const firstOpen = run.view.value?.goals.findIndex((g) => !g.reached) ?? 0;

  const next = firstOpen < 0 ? last : firstOpen;
  const isShown = shown && String(shown.moves) === String(run.moves.value);
  const current = isShown ? shown.section : Math.min(next, last - 1);

  const replay = (section: number, moves: readonly string[]) => {
    setShown({ section, moves });
    if (!isFigureSticky()) document.querySelector(".scene")?.scrollIntoView({ block: "nearest" });
    void run.start(moves);
  };
  return { current, next, isDone: next === last, replay };
}

/** Whether the figure is above the text, rather than beside it. An embedded figure has no text. */
function useIsNarrow(): boolean {
  return useMediaQuery("(max-width: 1000px)") && !document.documentElement.hasAttribute("data-figure");
}

/** Whether the figure stays on the screen. On a phone, the stage has no box, and scrolls with the text. */
function isFigureSticky(): boolean {
  return Boolean(document.querySelector(".stage")?.getClientRects().length);
}

/** A section of the essay. It scrolls into view when it becomes the current one. */
function Part(props: {
  section: Section;
  isCurrent?: boolean;
  onShow?: (() => void) | undefined;
  children?: ComponentChildren;
}) {
  const { section, isCurrent = false, onShow } = props;
  const element = useRef<HTMLElement>(null);
  const wasCurrent = useRef(isCurrent);
  useEffect(() => {
    // Unless the figure sticks to the screen, scrolling would take it away.
    if (isCurrent && !wasCurrent.current && isFigureSticky())
      element.current?.scrollIntoView({ block: "nearest" });
    wasCurrent.current = isCurrent;
  }, [isCurrent]);
  return (
    <section class="concept" aria-current={isCurrent ? "step" : undefined} ref={element}>
      <h2>{section.title}</h2>
      {onShow && (
        <button type="button" class="link-button show" aria-label={`Show: ${section.title}`} onClick={onShow}>
          Show
        </button>
      )}
      <Prose blocks={section.blocks} />
      {props.children}
    </section>
  );
}

/** The prediction that opens a lesson, and later its answer. */
function Guess({ text, run, reveal }: LessonPageProps & { reveal: boolean }) {
  const [saved, setGuess] = useState(() => loadLesson(text.name).guess);
  const question = run.view.value?.question;
  if (!question) return null;

  const guess = question.choices.find((c) => c.text === saved)?.text ?? null;
  if (guess !== null || reveal) return <PredictionResult question={question} guess={guess} reveal={reveal} />;
  const onGuess = (choice: string) => {
    saveLesson(text.name, { guess: choice });
    setGuess(choice);
  };
  return <Prediction question={question} onGuess={onGuess} />;
}

/** The buttons that apply to every lesson. */
function Toolbar({ text, run }: { text: LessonText; run: StoreRun }) {
  const moves = run.moves.value ?? [];
  const state = new URLSearchParams(moves.map((move) => ["move", move]));
  const button = (label: string, onClick: () => unknown, enabled = true) => (
    <button
      type="button"
      class="link-button"
      aria-disabled={!enabled}
      onClick={() => enabled && void onClick()}
    >
      {label}
    </button>
  );
  return (
    <div class="controls">
      {button("Undo", () => run.undo(), moves.length > 0)}
      {button("Start over", () => run.start(), moves.length > 0)}
      <EmbedButton key={String(state)} title={text.title} label="Embed" state={String(state)} />
    </div>
  );
}

/** The buttons that end a lesson: its quiz or exercises, or else the next lesson. */
function WaysOn({ text, onQuiz }: { text: LessonText; onQuiz: () => void }) {
  return (
    <div class="button-row">
      {text.questions.length > 0 && (
        <button type="button" class="primary-button" onClick={onQuiz}>
          Test yourself
        </button>
      )}
      {text.exercises.map((name, i) => (
        <a key={name} class={i === 0 ? "primary-button" : "link-button"} href={exerciseUrl(name)}>
          Exercise: {exercises.find((e) => e.name === name)?.title}
        </a>
      ))}
      <NextLink text={text} secondary={text.questions.length + text.exercises.length > 0} />
    </div>
  );
}

/** Opens the commands of a section in the Terminal page. Each item of its numbered list begins with one. */
function TerminalLink({ section }: { section: Section }) {
  const items = section.blocks.flatMap((block) => (block.kind === "ol" ? block.items : []));
  return (
    <p class="button-row">
      <a class="link-button" href={terminalUrl(items.map(([command]) => command?.text ?? ""))}>
        Run these commands in your browser
      </a>
    </p>
  );
}

function NextLink({ text, secondary }: { text: LessonText; secondary?: boolean }) {
  const next = lessons[lessons.indexOf(text) + 1];
  const kind = secondary ? "link-button" : "primary-button";
  return (
    <a class={kind} href={pageUrl("lessons", next?.name)}>
      {next ? `Next: ${next.title}` : "All lessons"}
    </a>
  );
}
