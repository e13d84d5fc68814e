import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Response } from "../../engine/many-runs";
import { downloadBlob, downloadText } from "../../shared/download";
import { exportPng } from "../../shared/export-image";
import type { Player } from "../../shared/player";
import { DotPlot } from "../../shared/plot/dot-plot";
import { layOut, type PlotData } from "../../shared/plot/layout";
import { closeMenu, Item } from "../menu";
import { CopyField, shareUrl } from "../share";
import { urlParams } from "../url-params";
import type { Experiment } from "./experiment";
import { describeScenario } from "./questions";
import { experiment as current, measure } from "./state";

/** Downloads the finished runs, as `castaway run --csv` prints them. */
export async function saveCsv(experiment: Experiment, player: Player): Promise<void> {
  const { text = "", problem } = await experiment.call({ kind: "csv" });
  if (problem) player.notice.value = `The runs can't be saved: ${problem.text}`;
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

/** The content of the Share menu in this view: the experiment as a link, and its plot as an image. */
export function ShareExperiment({ player }: { player: Player }) {
  const experiment = current.value;
  const [link, setLink] = useState<Response>();
  useEffect(() => void experiment?.call({ kind: "share" }).then(setLink), [experiment]);
  if (!experiment || !link) return <p class="soft">Making the link …</p>;

  const { seeds } = experiment;
  const url = `${shareUrl(link.text ?? "", 0, urlParams.hideScenario)}&measure=${measure.value.name}&seeds=${seeds}`;
  const data = { rows: experiment.rows(measure.value.name), measure: measure.value, seeds };
  const save = () => {
    closeMenu();
    saveImage(describeScenario(experiment.outline.value).heading, data).catch(() => {
      player.notice.value = "The image can't be saved.";
    });
  };
  return (
    <>
      {link.problem ? (
        <p class="problem">{link.problem.text}</p>
      ) : (
        <CopyField text={url} label="Copy the link" hint="it repeats exactly these runs" />
      )}
      {data.rows.length > 0 && <Item item={{ label: "Save the plot as PNG", run: save }} onPick={save} />}
    </>
  );
}
