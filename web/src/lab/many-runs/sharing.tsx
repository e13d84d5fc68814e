import { render } from "preact";
import { downloadBlob, downloadText } from "../../shared/download";
import { exportPng } from "../../shared/export-image";
import type { Player } from "../../shared/player";
import { DotPlot } from "../../shared/plot/dot-plot";
import { layOut, type PlotData } from "../../shared/plot/layout";
import { openMenu } from "../menu";
import { CopyField, shareUrl } from "../share";
import { urlParams } from "../url-params";
import type { Experiment } from "./experiment";
import { describeScenario } from "./questions";
import { experiment as current, measure } from "./state";

/** Downloads the finished runs, as `castaway run --csv` prints them. */
export async function saveCsv(experiment: Experiment, player: Player): Promise<void> {
  const { text = "", problem } = await experiment.call({ kind: "csv" });
  if (problem) player.notice.value = `The runs can’t be saved: ${problem.text}`;
  else downloadText("many-runs.csv", text, "text/csv");
}

/** Downloads the plot with its heading, in the shape of a slide whatever the window's size. */
async function saveImage(heading: string, data: PlotData): Promise<void> {
  const height = Math.max(580, 80 + 54 * data.rows.length);
  // Only an element in the document has computed styles.
  const holder = document.body.appendChild(document.createElement("div"));
  holder.className = "visually-hidden";
  render(
    <svg class="plot" width={1280} height={height + 140} aria-hidden="true">
      <text class="p-start p-strong" x={50} y={70} font-size={34}>
        {heading}
      </text>
      <g transform="translate(50 105)">
        <DotPlot layout={layOut(data, { width: 1180, height })} />
      </g>
    </svg>,
    holder,
  );

  try {
    downloadBlob("many-runs.png", await exportPng(2, holder.firstElementChild as SVGSVGElement));
  } finally {
    holder.remove();
  }
}

/** Opens the menu that shares the experiment as a link, and its plot as an image. */
export async function openShareMenu(player: Player, anchor?: Element): Promise<void> {
  const experiment = current.value;
  if (!experiment) return;

  const { seeds } = experiment;
  const { text = "", problem } = await experiment.call({ kind: "share" });
  const url = `${shareUrl(text, 0, urlParams.hideScenario)}&measure=${measure.value.name}&seeds=${seeds}`;
  const content = problem ? (
    <p class="problem">{problem.text}</p>
  ) : (
    <CopyField text={url} label="Copy the link" hint="it reproduces exactly these runs" />
  );

  const rows = () => experiment.rows(measure.value.name);
  const save = () =>
    saveImage(describeScenario(experiment.outline.value).heading, {
      rows: rows(),
      measure: measure.value,
      seeds,
    }).catch(() => {
      player.notice.value = "The image can’t be saved.";
    });
  const items = [rows().length > 0 && { label: "Save the plot as PNG", run: save }];
  openMenu({ title: "Share this experiment", content, items }, anchor);
}
