import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { measures } from "../../engine/measures";
import { keepOffline } from "../../shared/offline";
import { formatProblem, type Player } from "../../shared/player";
import { formatCount } from "../../shared/plot/format";
import type { PlotData } from "../../shared/plot/layout";
import { isShown } from "../url-params";
import { Experiment } from "./experiment";
import { Progress } from "./progress";
import { describeScenario, readyQuestions, seedCounts } from "./questions";
import { RunPicker } from "./run-picker";
import { findVariants, parseVariants } from "./saved-variants";
import { saveCsv } from "./sharing";
import {
  ask,
  begin,
  experiment as current,
  enter,
  labQuestion,
  leave,
  measure,
  selectMeasure,
} from "./state";
import { SummaryTable } from "./table";
import { VariantEditor } from "./variant-editor";

// The Share menu loads its content from here, so that the view stays one download.
export { openShareMenu } from "./sharing";

keepOffline(import.meta.url);

/** The view that runs a scenario with many seeds. It takes the place of the whole stage. */
export function ManyRuns({ player }: { player: Player }) {
  useLayoutEffect(() => {
    void enter(player);
    return leave;
  }, [player]);
  return current.value && <ExperimentView experiment={current.value} player={player} />;
}

function ExperimentView({ experiment, player }: { experiment: Experiment; player: Player }) {
  const [view, setView] = useState<"plot" | "table" | "editor">(() => {
    const { text, ran } = parseVariants(findVariants(experiment.text)) ?? {};
    return text === ran || !isShown("Scenario") ? "plot" : "editor"; // text that hasn't been run mustn't look lost
  });
  const { heading, caption } = describeScenario(experiment.outline.value);
  const data = useMemo(
    () => ({ rows: experiment.rows(measure.value.name), measure: measure.value, seeds: experiment.seeds }),
    [experiment, experiment.results.value, measure.value],
  );
  const isEmpty = data.rows.length === 0;
  const toggle = (to: typeof view, label: string) => (
    <button
      type="button"
      class="link-button"
      aria-pressed={view === to}
      onClick={() => setView(view === to ? "plot" : to)}
    >
      {label}
    </button>
  );

  return (
    <>
      <h1>{experiment.outline.value || experiment.problem.value ? heading : "Many runs"}</h1>
      <div class="runs-about">
        <p class="runs-caption">{caption}</p>
        {experiment.isComplete && view === "plot" && <p class="runs-legend">Each dot is one run.</p>}
        <Progress experiment={experiment} />
      </div>
      <Warnings experiment={experiment} data={data} />
      {view === "plot" && isEmpty && (
        <p class="plot-box soft">{experiment.isRunning.value && "The first runs are starting …"}</p>
      )}
      {view === "plot" && !isEmpty && <RunPicker data={data} player={player} />}
      {view === "table" && <SummaryTable data={data} />}
      {view === "editor" && (
        <VariantEditor key={experiment.text} experiment={experiment} onDone={() => setView("plot")} />
      )}
      <div class="runs-controls">
        <Choices experiment={experiment} />
        <div class="runs-links">
          {isShown("Scenario") && toggle("editor", "Edit variants")}
          {toggle("table", "Table")}
          <button
            type="button"
            class="link-button"
            disabled={isEmpty}
            onClick={() => saveCsv(experiment, player)}
          >
            Save CSV
          </button>
        </div>
      </div>
    </>
  );
}

/** Says why the plot may show less than the user expects. */
function Warnings({ experiment, data }: { experiment: Experiment; data: PlotData }) {
  const problem = experiment.problem.value;
  if (problem)
    return (
      <p class="problem" role="alert">
        The experiment can’t run: {formatProblem(problem)}
      </p>
    );

  const { gaps } = experiment.results.value;
  const empty = data.rows.flatMap((row) => row.values).filter((value) => value.kind === "empty").length;
  return (
    <>
      {gaps.length > 0 && (
        <details class="soft runs-gaps">
          <summary>Some runs left something untested</summary>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
          <ul tabIndex={0}>
            {gaps.map((gap) => (
              <li key={gap}>In {gap}.</li>
            ))}
          </ul>
        </details>
      )}
      <p class="soft">{empty > 0 && `This metric has no value in ${formatCount(empty)} of the runs.`}</p>
    </>
  );
}

function Choices({ experiment }: { experiment: Experiment }) {
  const questions = [...new Set([...readyQuestions, labQuestion.value])];
  const index = questions.findIndex((question) => question.text === experiment.text);
  return (
    <>
      <select
        aria-label="Question"
        value={index}
        onChange={(event) => ask(questions[Number(event.currentTarget.value)] ?? labQuestion.value)}
      >
        {questions.map(({ title }, i) => (
          <option key={title} value={i}>
            {title}
          </option>
        ))}
        {index < 0 && <option value={index}>Your variants</option>}
      </select>
      <select
        aria-label="Metric"
        value={measure.value.name}
        onChange={(event) => selectMeasure(event.currentTarget.value)}
      >
        {measures.map(({ name, title }) => (
          <option key={name} value={name}>
            {title}
          </option>
        ))}
      </select>
      <select
        aria-label="Seeds"
        value={experiment.seeds}
        onChange={(event) => begin(new Experiment(experiment.text, Number(event.currentTarget.value)))}
      >
        {seedCounts.map((n) => (
          <option key={n} value={n}>
            {formatCount(n)} seeds
          </option>
        ))}
      </select>
    </>
  );
}
