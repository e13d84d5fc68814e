import { useEffect, useRef } from "preact/hooks";
import { type Answer, type Answers, markOf } from "./answers";
import { MarkSign } from "./blank";
import { FinishedFigure } from "./finished";
import { Refutation, Values } from "./refutation";
import { blanks } from "./sheet";

/** The progress of the search, one counterexample, and a line about each other answer that is not the paper's. */
export function Verdicts({ answers }: { answers: Answers }) {
  const withMark = (mark: string) => answers.list.filter((a) => markOf(a.state.value) === mark);
  const refuted = withMark("refuted");
  const shown = answers.shown;
  const run = shown?.state.value?.counterexample;
  const running = answers.running.value;

  // On a phone, the verdicts are below the sheet. A counterexample takes the whole height of any screen.
  const box = useRef<HTMLElement>(null);
  const reveals = answers.reveals.value;
  useEffect(() => {
    if (reveals === 0) return;
    const verdicts = box.current as HTMLElement;
    verdicts.scrollTop = 0;
    const isBesideSheet = getComputedStyle(verdicts).position === "sticky";
    const fillsScreen = verdicts.querySelector(".w-screen") !== null;
    verdicts.scrollIntoView({ block: fillsScreen && !isBesideSheet ? "start" : "nearest" });
  }, [reveals]);

  const show = (answer: Answer) => {
    answers.selected.value = answer;
    answers.reveal();
  };
  return (
    <section class="w-verdicts" aria-label="Verdicts" ref={box}>
      <div role="status">
        {answers.failure.value && <p class="w-problem">The search failed: {answers.failure.value}</p>}
        {shown && <h2>{headline(shown)}</h2>}
        {running && !shown && <p class="w-about">Trying to break rule {running.blank.number} …</p>}
        {!running && !shown && withMark("unrefuted").length === 0 && (
          <Summary answers={answers} same={withMark("same").length} />
        )}
      </div>
      {shown && run && <Refutation key={shown.statement} answer={shown} run={run} />}
      {running && shown && <p>Trying to break rule {running.blank.number} …</p>}
      {running && <Progress answer={running} />}

      {refuted
        .filter((a) => a !== shown)
        .map((a) => (
          <p key={a.statement} class="w-other">
            <MarkSign mark="refuted" />
            <button type="button" class="link-button" onClick={() => show(a)}>
              {headline(a)}
            </button>
          </p>
        ))}
      {withMark("unrefuted").map((a) => (
        <Unrefuted key={a.statement} answer={a} />
      ))}
    </section>
  );
}

function headline({ blank, state }: Answer): string {
  const { property } = state.value ?? {};
  if (property === "Liveness") return `Rule ${blank.number} stops the cluster`;
  if (property === "StateIsPossible") return `Rule ${blank.number} asks for the impossible`;
  return `Rule ${blank.number} is not safe`;
}

function Summary({ answers, same }: { answers: Answers; same: number }) {
  if (same === 0) {
    return (
      <p class="w-about">
        Fill in a blank and try to break it. Each answer is tested in thousands of runs with partitions and
        late messages, using the paper’s rules for everything else.
      </p>
    );
  }
  if (same === blanks.length) return <FinishedFigure answers={answers} />;
  return (
    <>
      <h2 class="same">{same === answers.list.length ? "That’s Raft" : "So far, that’s Raft"}</h2>
      <p class="w-about">
        {same === 1 ? "One answer gives" : `${same} answers give`} the same result as the paper’s rule for all
        possible values up to 12, as well as some larger ones.
      </p>
    </>
  );
}

function Progress({ answer }: { answer: Answer }) {
  const state = answer.state.value;
  const runs = `${state?.runs.toLocaleString("en")} runs`;
  if (!state) return <p class="w-progress">Loading the fuzzer</p>;
  return (
    <p class="w-progress">{state.property ? `Broken after ${runs}. Looking for harm to a client` : runs}</p>
  );
}

function Unrefuted({ answer }: { answer: Answer }) {
  const { runs, evaluation } = answer.state.value ?? {};
  if (!evaluation) return null;
  return (
    <p class="w-other">
      <MarkSign mark="unrefuted" />
      <span>
        <b>Rule {answer.blank.number} is different, but not refuted.</b>{" "}
        {runs
          ? `It survived ${runs.toLocaleString("en")} runs.`
          : "It differs only in cases that no run can reach."}{" "}
        It only counts if you can explain why it’s safe.
        <small>
          With <Values answer={answer} evaluation={evaluation} />, it gives {evaluation.result}, but the
          paper’s rule gives {evaluation.expected}.
        </small>
      </span>
    </p>
  );
}
