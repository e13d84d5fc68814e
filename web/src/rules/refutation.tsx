import { useState } from "preact/hooks";
import type { Beat, Client } from "../engine/play";
import { meanings } from "../engine/properties";
import type { Counterexample, Evaluation } from "../engine/types";
import { classes } from "../shared/figure/logs";
import { Scene } from "../shared/figure/scene";
import { Marked, noBreakEquations } from "../shared/prose";
import { pageUrl } from "../shared/site";
import { useMediaQuery } from "../shared/size";
import { TermLink } from "../shared/term-link";
import type { Answer } from "./answers";
import { fieldId } from "./blank";

interface RunProps {
  answer: Answer;
  run: Counterexample;
}

/**
 * A counterexample, one step at a time. It opens at the step in which the student's rule decides, and ends with the
 * harm. The figure and the step share one screen.
 */
export function Refutation({ answer, run }: RunProps) {
  const [{ isPaper, index }, setPlace] = useState({ isPaper: false, index: run.turn });
  const turns = isPaper ? run.paper : run.wrong;
  const beat = turns[index]?.beats[0];
  const isPhone = useMediaQuery("(max-width: 560px)");
  const property = answer.state.value?.property ?? "";
  const decides = (i: number) => !isPaper && i === run.turn;
  return (
    <>
      <div class="w-screen">
        <p class={`story-key ${isPaper ? "good" : "bad"}`}>
          {isPaper ? "With the paper’s rule, the same moves do no harm." : run.harm || `Here, ${run.detail}.`}
        </p>
        {beat && <Scene {...(isPhone ? withTwoClients(beat) : beat)} />}
        <div class="w-story">
          <div class="w-steps" aria-live="polite">
            {turns.map((turn, i) => (
              <div key={i} class={i === index ? "current" : undefined}>
                <p>
                  {noBreakEquations((turn.narration ?? []).map((note) => note.text).join(" ")) ||
                    `S${run.member} decides.`}
                </p>
                {decides(i) && <Evaluated answer={answer} run={run} />}
              </div>
            ))}
          </div>
          <p class="w-step-buttons">
            <span aria-hidden="true">Step</span>
            {turns.map((_, i) => (
              <button
                key={i}
                type="button"
                class={classes(decides(i) && "decides")}
                aria-label={`Step ${i + 1}${decides(i) ? ", in which your rule decides" : ""}`}
                aria-pressed={i === index}
                onClick={() => setPlace({ isPaper, index: i })}
              >
                {i + 1}
              </button>
            ))}
          </p>
          <p class="w-buttons">
            <button
              type="button"
              class="link-button"
              onClick={() =>
                setPlace({ isPaper: !isPaper, index: isPaper ? run.turn : run.paper.length - 1 })
              }
            >
              Replay with {isPaper ? "your rule" : "the paper’s rule"}
            </button>
            <button
              type="button"
              class="link-button w-edit"
              onClick={() => document.getElementById(fieldId(answer.blank))?.focus()}
            >
              Edit
            </button>
            <a class="link-button" href={pageUrl("lab", run.link.slice(1))}>
              Open in the lab
            </a>
          </p>
        </div>
      </div>
      {!isPaper && (
        <p class="w-property">
          This violates{" "}
          <b>
            <TermLink term={property.replace(/(?<=.)[A-Z]/g, " $&")} />
          </b>
          : {run.detail}.{meanings[property] && ` Definition: ${meanings[property]}`}
        </p>
      )}
    </>
  );
}

/** A phone has room for two cards. They go to the clients that take part in the step, and then to harmed ones. */
function withTwoClients(beat: Beat): Beat {
  const all = beat.cluster.clients ?? [];
  const takesPart = ({ name }: Client) => beat.messages?.some((m) => m.from === name || m.to === name);
  const isHarmed = ({ requests }: Client) => requests?.some((r) => r.tone === "harm");
  const rank = (client: Client) => (takesPart(client) ? 0 : isHarmed(client) ? 1 : 2);

  const firstTwo = all.toSorted((a, b) => rank(a) - rank(b)).slice(0, 2);
  const clients = all.filter((client) => firstTwo.includes(client) || takesPart(client));
  return { ...beat, cluster: { ...beat.cluster, clients } };
}

/** Lists the variables that `keep` selects by their index, with their values. */
export function Values(props: { answer: Answer; evaluation: Evaluation; keep?: (i: number) => boolean }) {
  const pairs = props.answer.blank.variables
    .map(({ name }, i) => `\`${name}\` = **${props.evaluation.values[i]}**`)
    .filter((_, i) => props.keep?.(i) !== false);
  return <Marked text={pairs.join(", ")} />;
}

/** The student's expression with the value below each variable, and the variables that it ignores. */
function Evaluated({ answer, run }: RunProps) {
  const evaluation = answer.state.value?.evaluation;
  if (!evaluation) return null;

  const isUnused = (i: number) => !evaluation.parts.some((part) => part.variable === i);
  return (
    <div class="w-evaluation">
      <b>
        S{run.member}, rule {answer.blank.number}: “{answer.blank.text} …”
      </b>
      <p>
        {evaluation.parts.map(({ text, variable }, i) => (
          <span key={i}>
            <code>{text}</code>
            <b>{evaluation.values[variable]}</b>
          </span>
        ))}
        <b class="result">→ {evaluation.result}</b>
      </p>
      <small>
        The paper’s rule gives {evaluation.expected}.{" "}
        {evaluation.values.some((_, i) => isUnused(i)) && (
          <>
            You didn’t use <Values answer={answer} evaluation={evaluation} keep={isUnused} />.
          </>
        )}
      </small>
    </div>
  );
}
