import { formatCount } from "../../shared/plot/format";
import { isFailed } from "../../shared/plot/layout";
import { TermLink } from "../../shared/term-link";
import type { Experiment } from "./experiment";

/** What the checkers have found so far, and a button that stops or continues the runs. */
export function Progress({ experiment }: { experiment: Experiment }) {
  const isRunning = experiment.isRunning.value;
  return (
    <div class="runs-progress">
      <p role="status" aria-busy={isRunning}>
        <Verdict experiment={experiment} />
      </p>
      {!experiment.isComplete && !experiment.problem.value && (
        <button type="button" onClick={() => (isRunning ? experiment.stop() : experiment.start())}>
          {isRunning ? "Stop" : "Continue"}
        </button>
      )}
    </div>
  );
}

function Verdict({ experiment }: { experiment: Experiment }) {
  const { runs, noVerdict } = experiment.results.value;
  const count = formatCount(runs.length);
  const failing = runs.filter((run) => run.values.some(isFailed)).length;
  if (runs.length === 0) return null;
  if (failing > 0)
    return (
      <b class="problem">
        {formatCount(failing)} of {count} failed
      </b>
    );
  if (noVerdict)
    return (
      <b class="problem" title={noVerdict}>
        No verdict {experiment.isComplete ? "after" : "yet after"} {count} runs
      </b>
    );

  let result = "linearizable";
  if (experiment.outline.value?.expectsOtherVerdict) result = "ended as expected";
  else if (runs.every((run) => run.operations === 0)) result = "passed, with no responses to check";
  return (
    <b class="runs-passed">
      {experiment.isComplete ? `All ${count}` : `First ${count} of ${formatCount(experiment.numRuns)}`}{" "}
      <TermLink term={result} />
      {result === "linearizable" &&
        runs.some((run) => run.serializableReads > 0) &&
        ", not counting serializable reads"}
    </b>
  );
}
