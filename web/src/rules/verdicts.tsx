import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { meanings } from "../engine/properties";
import type { Counterexample, Evaluation, Moment } from "../engine/types";
import { Requests } from "../lessons/raft/stage";
import { type LogMark, SmallLogs } from "../shared/figure/logs";
import { Replication } from "../shared/figure/replication";
import { Marked, noBreakEquations } from "../shared/prose";
import { pageUrl } from "../shared/site";
import { type Answer, type Answers, markOf } from "./answers";
import { MarkSign } from "./blank";

/** The progress of the search, one counterexample, and a line about each other answer that is not the paper's. */
export function Verdicts({ answers }: { answers: Answers }) {
  const withMark = (mark: string) => answers.list.filter((a) => markOf(a.state.value) === mark);
  const refuted = withMark("refuted");
  const shown = refuted.find((a) => a === answers.selected.value) ?? refuted[0];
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
        {!running && !shown && <Summary answers={answers} same={withMark("same").length} />}
      </div>
      {running && <Progress answer={running} />}
      {shown && <Refutation key={shown.statement} answer={shown} />}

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
  const { property, counterexample } = state.value ?? {};
  if (property === "Liveness") return `Rule ${blank.number} stops the cluster`;
  if (property === "StateIsPossible") return `Rule ${blank.number} asks for the impossible`;
  return `Rule ${blank.number} ${counterexample?.harm ? "can lose a write" : "is not safe"}`;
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
        all values up to 12 and two large ones.
      </p>
    </>
  );
}

function Progress({ answer }: { answer: Answer }) {
  const state = answer.state.value;
  const runs = `${state?.runs.toLocaleString("en")} runs`;
  if (!state) return <p class="w-progress">Loading the fuzzer</p>;
  return <p class="w-progress">{state.property ? `Broken after ${runs}. Shrinking the run` : runs}</p>;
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
        <b>
          Rule {answer.blank.number}: no violation in {runs?.toLocaleString("en")} runs.
        </b>{" "}
        This is evidence, not proof.
        <small>
          With <Values answer={answer} evaluation={evaluation} />, it gives {evaluation.result}, and the
          paper’s rule {evaluation.expected}.
        </small>
      </span>
    </p>
  );
}

/** A counterexample: in three steps, or one moment at a time. */
function Refutation({ answer }: { answer: Answer }) {
  const [isStepping, setStepping] = useState(false);
  const { counterexample: run, property = "" } = answer.state.value ?? {};
  if (!run) return null;

  const Narrative = isStepping ? Stepper : Steps;
  return (
    <>
      <Narrative answer={answer} run={run}>
        <dl>
          <dt>Violated</dt>
          <dd>
            <b>{property.replace(/(?<=.)[A-Z]/g, " $&")}.</b> {meanings[property]} Here, {run.detail}.
          </dd>
          {property !== "Liveness" && <dt>Client A</dt>}
          {property !== "Liveness" && (
            <dd>
              <Marked text={run.harm || "It has not noticed anything when this run ends."} />
            </dd>
          )}
        </dl>
      </Narrative>
      <p class="w-buttons">
        <button type="button" class="link-button" onClick={() => setStepping(!isStepping)}>
          {isStepping ? "Show three steps" : "Step through it"}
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
  /** The violation and the harm. */
  children?: ComponentChildren;
}

/** What comes before the evaluation, the evaluation, and the end. A stopped cluster ends with what should happen. */
function Steps({ answer, run, children }: RunProps) {
  const { wrong, paper, moment } = run;
  const hasStopped = answer.state.value?.property === "Liveness";
  const steps = [
    { title: "Before", moments: wrong.slice(0, moment) },
    { title: "Your rule decides", moments: wrong.slice(moment, moment + 1) },
    { title: hasStopped ? "Five seconds later" : "What follows", moments: wrong.slice(moment + 1) },
    { title: "What the paper’s rule achieves", moments: hasStopped ? paper : [] },
  ];
  const minIndexes = Math.max(1, ...steps.flatMap((s) => s.moments.at(-1)?.members.map((m) => m.last) ?? []));
  return (
    <>
      <ol class="w-steps">
        {steps.map(({ title, moments }, i) => {
          const last = moments.at(-1);
          const isCulprit = i === 1;
          return (
            last && (
              <li key={title} class={isCulprit ? "culprit" : ""}>
                <div>
                  <h3>{title}</h3>
                  <Marked
                    text={
                      isCulprit
                        ? last.narration.join(" ") || "Nothing visible changes yet."
                        : summarize(moments)
                    }
                  />
                </div>
                <SmallLogs
                  rows={last.members.map(({ durable, ...row }) => row)}
                  minIndexes={minIndexes}
                  marks={last.members.map(statusOf)}
                  labelled
                />
                {isCulprit && <Evaluated answer={answer} run={run} />}
              </li>
            )
          );
        })}
      </ol>
      {children}
    </>
  );
}

/** Returns the last headlines of some moments, with a client's request in the place of its response's headline. */
function summarize(moments: Moment[]): string {
  const ended = (m: Moment | undefined) => m?.playback.requests.filter((r) => r.outcome !== "pending") ?? [];
  const sentences = moments.map((m, i) => {
    const request = ended(m)[ended(moments[i - 1] ?? m).length];
    return request ? `\`${request.text}\` at S${request.member} → **${request.response}**` : m.headline;
  });
  return [...new Set(sentences.filter(Boolean)), ""].slice(-6).join(". ");
}

function statusOf(m: Moment["members"][number]): LogMark {
  const state = m.role === "down" ? "down" : m.isolated && "cut off";
  return {
    member: m.id,
    text: [`term ${m.term}`, state, m.durable < m.last && "not on disk"].filter(Boolean).join(", "),
  };
}

/** The student's expression with the value below each variable, and the variables that it ignores. */
function Evaluated({ answer, run }: RunProps) {
  const evaluation = answer.state.value?.evaluation;
  if (!evaluation) return null;

  const names = answer.blank.variables.map((v) => v.name);
  const words = answer.text.value.trim().split(/([A-Za-z][\w.]*)/);
  const isUnused = (name: string) => !words.includes(name);
  return (
    <div class="w-evaluation">
      <b>
        S{run.member} evaluates your rule {answer.blank.number}.
      </b>{" "}
      The paper’s rule gives {evaluation.expected}.
      <p>
        {words.map((word, i) => (
          <span key={i}>
            <code>{word}</code>
            <b>{evaluation.values[names.indexOf(word)]}</b>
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

/** The run in the Raft figure, under the student's rule or the paper's. */
function Stepper({ answer, run, children }: RunProps) {
  const [{ isPaper, index }, setPlace] = useState({ isPaper: false, index: 0 });
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => box.current?.scrollIntoView({ block: "nearest" }), []);
  const moments = isPaper ? run.paper : run.wrong;
  const moment = moments[index];
  if (!moment) return null;

  // The other run continues at the same simulated time.
  const choose = (toPaper: boolean) => {
    const found = (toPaper ? run.paper : run.wrong).findLastIndex((m) => m.time <= moment.time);
    setPlace({ isPaper: toPaper, index: Math.max(0, found) });
  };
  const button = (label: string, to: number) => (
    <button
      type="button"
      aria-disabled={!moments[to]}
      onClick={() => moments[to] && setPlace({ isPaper, index: to })}
    >
      {label}
    </button>
  );
  return (
    <div class="w-stepper" ref={box}>
      <div class="moves">
        {button("← Back", index - 1)}
        {button("Step →", index + 1)}
        {button("End", moments.length - 1)}
        {[false, true].map((option) => (
          <label key={String(option)}>
            <input type="radio" name="rule" checked={option === isPaper} onChange={() => choose(option)} />
            {option ? "Paper" : "Your rule"}
          </label>
        ))}
      </div>
      <Requests requests={moment.playback.requests} />
      <Replication
        members={moment.members}
        blocked={moment.blocked}
        messages={moment.playback.messages}
        stores={moment.playback.stores}
        topics={["term", "votedFor", "log", "commitIndex", "store"]}
      />
      <p role="log">
        <b>
          {index + 1} of {moments.length}.
        </b>{" "}
        <Marked text={noBreakEquations(moment.narration.join(" "))} />
        {isPaper && index === moments.length - 1 && <b class="same"> No property is violated.</b>}
      </p>
      {!isPaper && index === run.moment && <Evaluated answer={answer} run={run} />}
      {!isPaper && children}
    </div>
  );
}
