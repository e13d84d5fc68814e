import { render } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Response } from "../../engine/many-runs";
import { Dialog } from "../../shared/dialog";
import { copyToClipboard, downloadBlob, downloadText } from "../../shared/download";
import { exportPng } from "../../shared/export-image";
import type { Player } from "../../shared/player";
import { DotPlot } from "../../shared/plot/dot-plot";
import { layOut, type PlotData } from "../../shared/plot/layout";
import { shareUrl } from "../share";
import type { Experiment } from "./experiment";
import { describeScenario } from "./questions";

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

/** Offers the experiment as a link, and its plot as an image. */
export function ShareExperiment({ experiment, data }: { experiment: Experiment; data: PlotData }) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [link, setLink] = useState<Response | null>(null);
  const [status, setStatus] = useState("");
  const url = `${shareUrl(link?.text ?? "", 0, false)}&measure=${data.measure.name}&seeds=${data.seeds}`;

  const open = async () => {
    const response = await experiment.call({ kind: "share" });
    setLink(response);
    setStatus(response.problem?.text ?? "");
  };
  const copy = async () => setStatus(await copyToClipboard(url, field.current));
  const save = () =>
    saveImage(describeScenario(experiment.outline.value).heading, data).catch(() =>
      setStatus("The image can't be saved."),
    );

  return (
    <>
      <button type="button" class="link-button" disabled={data.rows.length === 0} onClick={open}>
        Share
      </button>
      <Dialog open={link !== null} title="Share this experiment" onClose={() => setLink(null)}>
        <p>The link contains the scenario. Everyone who opens it gets exactly the same runs.</p>
        {!link?.problem && (
          <textarea ref={field} class="link" aria-label="Link" readOnly rows={4} value={url} />
        )}
        <p>
          <button type="button" class="primary" disabled={!!link?.problem} onClick={copy}>
            Copy
          </button>{" "}
          <button type="button" onClick={save}>
            Save the plot as PNG
          </button>{" "}
          <span role="status">{status}</span>
        </p>
      </Dialog>
    </>
  );
}
