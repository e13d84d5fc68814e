import { useEffect, useRef, useState } from "preact/hooks";
import { meanings } from "../engine/properties";
import type { Counterexample, Evaluation } from "../engine/types";
import { Scene } from "../shared/figure/scene";
import { Marked, noBreakEquations } from "../shared/prose";
import { pageUrl } from "../shared/site";
import { type Answer, type Answers, markOf } from "./answers";
import { MarkSign } from "./blank";

/** The progress of the search, one counterexample, and a line about each other answer that is not the paper's. */
export function Verdicts({ answers }: { answers: Answers }) {
  const withMark = (mark: string) => answers.list.filter((a) => markOf(a.state.value) === mark);
  const refuted = withMark("refuted");
  const shown = refuted.find((a) => a === answers.selected.value) ?? refuted[0];
  const run = shown?.state.value?.counterexample;
  const running = answers.running.value;

  // On a phone, the verdicts are below the sheet.
  const box = useRef<HTMLElement>(null);
  const isRunning = running !== undefined;
  useEffect(() => {
    if (isRunning || shown) box.current?.scrollIntoView({ block: "nearest" });
  }, [isRunning, shown]);
  return (
    <section class="w-verdicts" aria-label="Verdicts" ref={box}>
      <div role="status">
        {answers.failure.value && <p class="w-problem">The search has failed: {answers.failure.value}</p>}
        {running && <p class="w-about">Trying to break rule {running.blank.number} …</p>}
        {shown && <h2>{headline(shown)}</h2>}
        {!running && !shown && withMark("unrefuted").length === 0 && (
          <Summary answers={answers} same={withMark("same").length} />
        )}
      </div>
      {running && <Progress answer={running} />}
      {shown && run && <Refutation key={shown.statement} answer={shown} run={run} />}

      {refuted
        .filter((a) => a !== shown)
        .map((a) => (
          <p key={a.statement} class="w-other">
            <MarkSign mark="refuted" />
            <button type="button" class="link-button" onClick={() => (answers.selected.value = a)}>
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
        Fill in a blank, and try to break it. Each answer runs in thousands of clusters with partitions and
        late messages, with the paper’s rules everywhere else.
      </p>
    );
  }
  return (
    <>
      <h2 class="same">{same === answers.list.length ? "That is Raft" : "So far, that is Raft"}</h2>
      <p class="w-about">
        {same === 1 ? "One answer gives" : `${same} answers give`} the same result as the paper’s rule, for
        all values up to 12 that can occur at that point, and for some large ones.
      </p>
    </>
  );
}

function Progress({ answer }: { answer: Answer }) {
  const state = answer.state.value;
  const runs = `${state?.runs.toLocaleString("en")} runs`;
  if (!state) return <p class="w-progress">Loading the fuzzer</p>;
  return <p class="w-progress">{state.property ? `Broken after ${runs}. Looking for the harm` : runs}</p>;
}

/** Lists the variables that `keep` selects, with their values. */
function Values(props: { answer: Answer; evaluation: Evaluation; keep?: (name: string) => boolean }) {
  const pairs = props.answer.blank.variables
    .map(({ name }, i) =>
      props.keep?.(name) === false ? "" : `\`${name}\` = **${props.evaluation.values[i]}**`,
    )
    .filter(Boolean);
  return <Marked text={pairs.join(", ")} />;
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
          ? `It has survived ${runs.toLocaleString("en")} runs.`
          : "It differs only where no run can reach."}{" "}
        It counts only if you can argue why it is safe.
        <small>
          With <Values answer={answer} evaluation={evaluation} />, it gives {evaluation.result}, and the
          paper’s rule {evaluation.expected}.
        </small>
      </span>
    </p>
  );
}

/** A counterexample as a story. It opens at the step in which the student's rule decides, and ends with the harm. */
function Refutation({ answer, run }: RunProps) {
  const [{ isPaper, index }, setPlace] = useState({ isPaper: false, index: run.turn });
  const turns = isPaper ? run.paper : run.wrong;
  const beat = turns[index]?.beats[0];
  const property = answer.state.value?.property ?? "";
  return (
    <>
      <p class={`story-key ${isPaper ? "good" : "bad"}`}>
        {isPaper
          ? "The same moves under the paper’s rule violate nothing."
          : run.harm || `Here, ${run.detail}.`}
      </p>
      {beat && <Scene {...beat} />}
      <ol class="story-steps w-story">
        {turns.map((turn, i) => (
          <li key={i} class={i === index ? "current" : ""}>
            <button type="button" aria-pressed={i === index} onClick={() => setPlace({ isPaper, index: i })}>
              {noBreakEquations(turn.narration.join(" ")) || `S${run.member} decides.`}
            </button>
            {!isPaper && i === run.turn && <Evaluated answer={answer} run={run} />}
          </li>
        ))}
      </ol>
      {!isPaper && (
        <p class="w-property">
          This violates <b>{property.replace(/(?<=.)[A-Z]/g, " $&")}</b>: {run.detail}.
          {meanings[property] && ` The property: ${meanings[property]}`}
        </p>
      )}
      <p class="w-buttons">
        <button
          type="button"
          class="link-button"
          onClick={() => setPlace({ isPaper: !isPaper, index: isPaper ? run.turn : run.paper.length - 1 })}
        >
          Replay with {isPaper ? "your rule" : "the paper’s rule"}
        </button>
        <a class="link-button" href={pageUrl("lab", run.link.slice(1))}>
          Open in the lab
        </a>
      </p>
    </>
  );
}

interface RunProps {
  answer: Answer;
  run: Counterexample;
}

/** The student's expression with the value below each variable, and the variables that it ignores. */
function Evaluated({ answer, run }: RunProps) {
  const evaluation = answer.state.value?.evaluation;
  if (!evaluation) return null;

  const names = answer.blank.variables.map((v) => v.name);
  const words = answer.text.value.trim().split(/([A-Za-z][\w.[\]]*)/);
  const indexOf = (word: string) =>
    answer.blank.variables.findIndex((v) => v.name === word || v.aliases.includes(word));
  const isUnused = (name: string) => !words.some((word) => indexOf(word) === indexOf(name));
  return (
    <div class="w-evaluation">
      <b>
        S{run.member} evaluates your rule {answer.blank.number}: “{answer.blank.text} …”
      </b>{" "}
      The paper’s rule gives {evaluation.expected}.
      <p>
        {words.map((word, i) => (
          <span key={i}>
            <code>{word}</code>
            <b>{evaluation.values[indexOf(word)]}</b>
          </span>
        ))}
        <b class="result">→ {evaluation.result}</b>
      </p>
      {names.some(isUnused) && (
        <small>
          You did not use <Values answer={answer} evaluation={evaluation} keep={isUnused} />.
        </small>
      )}
    </div>
  );
}
