import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { exercises, exerciseUrl } from "../exercises/catalog";
import { LessonBlanks } from "../rules/blank";
import { EmbedButton } from "../shared/embed-button";
import { GoalLine, HandInLink } from "../shared/goal";
import { InlineText, Prose } from "../shared/prose";
import { pageUrl, rulesUrl, terminalUrl } from "../shared/site";
import { useMediaQuery } from "../shared/size";
import { choose, ExperimentControls, Plot } from "./experiment";
import { lessons } from "./lessons";
import { Narration, Trouble } from "./narration";
import { markCompleted } from "./progress";
import { Prediction, PredictionResult } from "./question";
import { Quiz } from "./quiz";
import type { LessonRun, StartOptions } from "./run";
import { loadLesson, saveLesson } from "./saved-lesson";
import { useShortcuts } from "./shortcuts";
import type { LessonText, Section } from "./text-types";

interface LessonPageProps {
  text: LessonText;
  /** It is null during prerendering. */
  run: LessonRun | null;
  /** Homework has no Show buttons and no experiment, and ends with a link to hand in. */
  isHomework?: boolean;
}

/** A lesson: an essay beside its figure, and then a quiz or an exercise. */
export function LessonPage(props: LessonPageProps) {
  const { text, run } = props;
  const [inQuiz, setInQuiz] = useState(false);
  useShortcuts(inQuiz ? null : run);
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
          {props.isHomework
            ? `Homework: lesson ${text.number}`
            : `Lesson ${text.number} of ${lessons.length}`}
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
function Essay({ text, run, isHomework, onQuiz }: LessonPageProps & { onQuiz: () => void }) {
  const view = run?.view.value;
  const changes = run?.changes?.value ?? [];
  const experiment = isHomework ? undefined : text.experiment;
  const isNarrow = useIsNarrow();
  const { current, next, isDone, replay } = useCurrentSection(text, run);
  // Record a completed lesson before the browser paints, in case the user leaves the page immediately.
  useLayoutEffect(() => {
    if (isDone && text.questions.length === 0) markCompleted(text.name);
  }, [isDone, text]);

  const movesUpTo = (goal: number) => text.goals.slice(0, goal + 1).flatMap((s) => s.moves ?? []);
  const last = text.goals.length;
  const script = experiment?.moves ?? movesUpTo(last);
  // A message has another ID under another rule, so what the learner did to one can't be repeated.
  const ownMoves = run?.moves.value?.filter((move) => !move.startsWith("at ")) ?? [];
  const controls = experiment && run && (
    <ExperimentControls
      experiment={experiment}
      changes={changes}
      onChange={(to) => replay(last, ownMoves.length > 0 ? ownMoves : script, { changes: to })}
    />
  );
  const showOtherRule = () => {
    const other = experiment?.rules.find((rule) => rule.changes.length > 0);
    if (experiment && other)
      replay(last, script, { changes: choose(experiment.rules, other, []), animate: true });
  };
  // The other track says more about a move than fits beside its figure.
  const narration = view && text.track === "cas" && <Narration view={view} />;
  return (
    <>
      <h1>{text.title}</h1>
      <section class="stage" aria-label="The run">
        {run && <Toolbar text={text} run={run} isHomework={isHomework} />}
        <div class="scene">
          {run?.stage()}
          {run && <Trouble run={run} />}
        </div>
        {isNarrow ? narration : controls}
      </section>
      <div class="lesson-text">
        <Prose blocks={text.intro} />
        <Guess text={text} run={run} reveal={isDone} />
        {text.goals.map((section, i) => {
          const goal = view?.goals[i];
          const show = () => replay(i, movesUpTo(i), { changes: [], animate: true });
          return (
            <Part
              key={i}
              section={section}
              isCurrent={i === current}
              onShow={section.moves && !isHomework && show}
            >
              {goal && changes.length === 0 && <GoalLine goal={goal} isNext={i === next} />}
              {!isNarrow && i === Math.min(current, last - 1) && narration}
            </Part>
          );
        })}
        {experiment && (
          <Part section={experiment} isCurrent={current === last} onShow={script.length > 0 && showOtherRule}>
            {isNarrow && controls}
            {experiment.plot && <Plot experiment={experiment} changes={changes} />}
          </Part>
        )}
        {isHomework && run && <HandIn run={run} isDone={isDone} />}
        {!isHomework && run && <LessonBlanks lesson={text.name} />}
        <Part section={text.summary}>{!isHomework && <WaysOn text={text} onQuiz={onQuiz} />}</Part>
        <Part section={text.reference}>
          {text.track === "cas" && <TerminalLink section={text.reference} />}
        </Part>
        {!isHomework && <LecturerNotes text={text} />}
      </div>
      <p class="visually-hidden" role="status">
        {view && `${view.goals.filter((g) => g.reached).length} of ${last} goals reached`}
      </p>
    </>
  );
}

/**
 * Returns the index of the section that the figure is at, where the experiment follows the goals, and that of
 * the next goal. `replay` makes moves on behalf of a section, which then stays the current one.
 */
function useCurrentSection(text: LessonText, run: LessonRun | null) {
  const [shown, setShown] = useState<{ section: number; moves: readonly string[] }>();
  const last = text.goals.length;
  const firstOpen = run?.view.value?.goals.findIndex((g) => !g.reached) ?? 0;

  // A goal stays the next one until the move that reaches it has been shown to its end.
  const next = useRef(0);
  if (!run?.playing?.value) next.current = firstOpen < 0 ? last : firstOpen;

  let current = run?.changes?.value.length ? last : next.current;
  if (shown && String(shown.moves) === String(run?.moves.value)) current = shown.section;
  if (!text.experiment) current = Math.min(current, last - 1);
  const replay = (section: number, moves: readonly string[], options: StartOptions) => {
    setShown({ section, moves });
    if (!isFigureSticky()) document.querySelector(".scene")?.scrollIntoView({ block: "nearest" });
    void run?.start(moves, options);
  };
  return { current, next: next.current, isDone: next.current === last, replay };
}

/** Whether the figure is above the text, rather than beside it. An embedded figure has no text. */
function useIsNarrow(): boolean {
  return useMediaQuery("(max-width: 1000px)") && !document.documentElement.hasAttribute("data-figure");
}

/** Whether the figure stays on the screen. A tall one on a phone does not. */
function isFigureSticky(): boolean {
  const boxes = [...document.querySelectorAll(".stage, .scene")];
  return boxes.some((box) => getComputedStyle(box).position === "sticky");
}

/** A section of the essay. It scrolls into view when it becomes the current one. */
function Part(props: {
  section: Section;
  isCurrent?: boolean;
  onShow?: (() => void) | false | undefined;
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
  const question = run?.view.value?.question;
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
function Toolbar({
  text,
  run,
  isHomework,
}: {
  text: LessonText;
  run: LessonRun;
  isHomework: boolean | undefined;
}) {
  const moves = run.moves.value ?? [];
  const state = new URLSearchParams([
    ...moves.map((move) => ["move", move]),
    ...(run.changes?.value ?? []).map((change) => ["with", change]),
  ]);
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
      {button("Start over", () => run.start([], { changes: [] }), state.size > 0)}
      {run.openInLab && !isHomework && button("Open in the lab", () => run.openInLab?.())}
      {!isHomework && (
        <EmbedButton key={String(state)} title={text.title} label="Embed" state={String(state)} />
      )}
    </div>
  );
}

/** The link that a student hands in, once the run would get full marks. */
function HandIn({ run, isDone }: { run: LessonRun; isDone: boolean }) {
  const [result, setResult] = useState<{ url: string; reason: string }>();
  const moves = run.moves.value;
  useEffect(() => {
    setResult(undefined);
    if (isDone && moves) void run.handIn?.().then(setResult);
  }, [run, isDone, moves]);

  const section = { title: "Hand it in", blocks: [] };
  return (
    <Part section={section} isCurrent={isDone}>
      <div role="status">
        {!result && <p>Reach all goals, and the link to hand in appears here.</p>}
        {result?.reason && <p>This run does not count: {result.reason}.</p>}
        {result?.reason === "" && <HandInLink url={result.url} />}
      </div>
    </Part>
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
  if (text.track === "raft" && next?.track !== "raft") {
    return (
      <a class={kind} href={rulesUrl()}>
        Final exercise: Write Figure 2
      </a>
    );
  }
  return (
    <a class={kind} href={pageUrl("lessons", next?.name)}>
      {next ? `Next: ${next.title}` : "All lessons"}
    </a>
  );
}

/** A collapsed section with the lesson's teaching notes. */
function LecturerNotes({ text }: { text: LessonText }) {
  return (
    <details class="notes lecturer">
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
