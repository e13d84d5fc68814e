import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Exercise, Result, Schedule } from "../engine/exercise";
import { downloadText } from "../shared/download";
import { HistoryFigure } from "../shared/figure/history";
import { ClientBadge } from "../shared/figure/signs";
import { Program, StoreFigure } from "../shared/figure/store";
import { pageUrl } from "../shared/site";
import type { Attempt } from "./attempt";
import { goTestUrl } from "./catalog";
import { Paragraphs, TaskText } from "./text";

/** The result of the last check, or the clients' programs if there was none. */
export function ResultPanel({ attempt, exercise }: { attempt: Attempt; exercise: Exercise }) {
  const result = attempt.result.value;
  const schedule = attempt.schedule.value;
  const outdated = attempt.outdated.value;
  const passed = result?.status === "passed";
  const goTest = goTestUrl(attempt.file);
  const scope = (
    <p class="x-note x-scope">
      A <dfn>schedule</dfn> is one ordering of the clients’ requests.{" "}
      <TaskText text={exercise.scope?.join(" ") ?? ""} />
    </p>
  );
  return (
    <>
      <Headline attempt={attempt} />
      {result ? (
        <div class={outdated ? "x-outdated" : ""}>
          {result.squares && <Squares attempt={attempt} result={result} />}
          {result.remark && <p class="x-note">{result.remark}</p>}
          {scope}
          {passed && !outdated && (
            <div class="x-solved">
              <Paragraphs texts={exercise.passed} />
              <p class="x-actions">
                <button
                  type="button"
                  class="primary-button"
                  onClick={() => downloadText(`${attempt.file.name}.answer`, result.file ?? "")}
                >
                  Download your answer
                </button>
                <a class="link-button" href={pageUrl("lessons")}>
                  All lessons
                </a>
              </p>
            </div>
          )}
          {schedule && <ScheduleView schedule={schedule} />}
        </div>
      ) : (
        scope
      )}
      <details class="x-programs" open={!result}>
        <summary>What the clients run</summary>
        <div>
          {exercise.programs?.map(({ name, program }) => (
            <section key={name} aria-label={`The program of ${name}`}>
              <ClientBadge name={name} />
              <Program program={program ?? []} />
            </section>
          ))}
        </div>
      </details>
      {goTest && (
        <p class="x-note">
          Next, write it with etcd’s own client: <a href={goTest}>the same task as a Go test</a>.
        </p>
      )}
    </>
  );
}

/** The verdict, or why there is none for the answer as it stands. */
function Headline({ attempt }: { attempt: Attempt }) {
  const result = attempt.outdated.value ? null : attempt.result.value;
  let text =
    result?.headline ?? (attempt.result.value ? "Check again to update the result" : "Not checked yet");
  if (attempt.mistakes.value.length > 0) text = "Not checked: correct the marked line";
  if (attempt.mistakes.value.length > 1) text += "s";
  if (attempt.checking.value) text = "Checking…";
  return (
    <>
      <div role="status">
        <h2 class={`x-${result?.status ?? "undecided"}`}>{text}</h2>
      </div>
      {attempt.checking.value && attempt.progress.value && (
        <p class="x-actions">
          <progress aria-label="Checking" />
          <span class="x-note">{attempt.progress.value}</span>
          <button type="button" class="link-button" onClick={() => attempt.cancel()}>
            Cancel
          </button>
        </p>
      )}
    </>
  );
}

/** A square for each schedule, or for each group of them. It is one tab stop, and the arrow keys choose. */
function Squares({ attempt, result }: { attempt: Attempt; result: Result }) {
  const squares = result.squares ?? [];
  const shown = attempt.schedule.value?.square ?? -1;
  const onKeyDown = (event: KeyboardEvent) => {
    const last = squares.length - 1;
    const targets = { ArrowLeft: shown - 1, ArrowUp: shown - 1, ArrowRight: shown + 1, ArrowDown: shown + 1 };
    const target = { ...targets, Home: 0, End: last }[event.key];
    if (target === undefined) return;
    event.preventDefault();
    void attempt.show("showSquare", Math.max(0, Math.min(target, last)));
  };
  return (
    <>
      <div
        class="x-squares"
        role="listbox"
        tabIndex={0}
        aria-label="Schedules"
        aria-disabled={attempt.outdated.value}
        aria-activedescendant={`square-${shown}`}
        onKeyDown={onKeyDown}
      >
        {squares.map(({ failing, label }, i) => (
          // biome-ignore lint/a11y/useKeyWithClickEvents lint/a11y/useFocusableInteractive: the list has the focus
          <div
            key={i}
            id={`square-${i}`}
            role="option"
            class={failing ? "x-fails" : ""}
            title={label}
            aria-label={label}
            aria-selected={i === shown}
            onClick={() => void attempt.show("showSquare", i)}
          />
        ))}
      </div>
      {(result.squareSize ?? 1) > 1 && (
        <p class="x-note">
          A square stands for up to {result.squareSize?.toLocaleString("en")} schedules
          {result.status === "failed" && ", and has a cross if any of them fails"}.
        </p>
      )}
    </>
  );
}

/** A schedule as a history of revisions. */
function ScheduleView({ schedule }: { schedule: Schedule }) {
  const [stepping, setStepping] = useState(false);
  const side = (parity: number) => (
    <span>
      {schedule.history.clients?.map((name, i) => i % 2 === parity && <ClientBadge key={name} name={name} />)}
    </span>
  );
  return (
    <>
      <div class="x-schedule-head">
        <h3>{schedule.title}</h3>
        <button type="button" class="link-button" onClick={() => setStepping(true)}>
          Step through it
        </button>
      </div>
      <p class="x-sides" aria-hidden="true">
        {side(0)}
        <small>History of revisions</small>
        {side(1)}
      </p>
      <HistoryFigure history={schedule.history} />
      <Explanation schedule={schedule} />
      {stepping && <Stepper schedule={schedule} onClose={() => setStepping(false)} />}
    </>
  );
}

function Explanation({ schedule }: { schedule: Schedule }) {
  if (!schedule.violation) return null;
  return (
    <p class="x-explanation">
      <b>
        <TaskText text={schedule.violation} />
      </b>{" "}
      <TaskText text={schedule.explanation ?? ""} />
    </p>
  );
}

/** A schedule step by step. It is a dialog, because the store figure needs the whole width of the page. */
function Stepper({ schedule, onClose }: { schedule: Schedule; onClose: () => void }) {
  const ref = useRef<HTMLDialogElement>(null);
  const [step, setStep] = useState(0);
  useLayoutEffect(() => ref.current?.showModal(), []);
  const frames = schedule.frames ?? [];
  const frame = frames[step];
  const last = frames.length - 1;
  const move = (by: number) => setStep((current) => Math.max(0, Math.min(current + by, last)));
  const onKeyDown = ({ key }: KeyboardEvent) => move({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0);
  const rows = schedule.history.rows?.slice(0, frame?.rows) ?? [];
  return (
    <dialog class="x-stepper" ref={ref} aria-label={schedule.title} onClose={onClose} onKeyDown={onKeyDown}>
      <div class="x-actions">
        <h3>{schedule.title}</h3>
        <span class="x-note" role="status">
          {step === 0 ? "At the start" : `Step ${step} of ${last}`}
        </span>
        <button type="button" class="link-button" aria-disabled={step === 0} onClick={() => move(-1)}>
          Back
        </button>
        <button type="button" class="offer" aria-disabled={step === last} onClick={() => move(1)} autofocus>
          Next step
        </button>
        <button type="button" class="link-button" onClick={() => ref.current?.close()}>
          Close
        </button>
      </div>
      {frame && <StoreFigure store={{ ...frame, history: { ...schedule.history, rows } }} />}
      {step === last && <Explanation schedule={schedule} />}
    </dialog>
  );
}
