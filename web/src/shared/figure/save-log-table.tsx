import { useRef, useState } from "preact/hooks";
import { Dialog } from "../dialog";
import { downloadBlob, downloadText } from "../download";
import { exportPng, exportSvg } from "../export-image";
import { LogTable } from "./log-table";
import { layOutTable, type TableDrawing, withoutAnswers } from "./log-table-layout";

interface Props {
  drawing: TableDrawing;
  /** Set if the drawing has answers, which a lecturer may want to leave out. */
  hasAnswers: boolean;
  buttonClass: string;
}

/** A button that shows how a table of logs will look on a slide, and saves it. */
export function SaveLogTable({ buttonClass, ...figure }: Props) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class={buttonClass} onClick={() => setOpen(true)}>
        Save figure
      </button>
      <Dialog open={isOpen} title="Save the figure" onClose={() => setOpen(false)}>
        <Preview {...figure} />
      </Dialog>
    </>
  );
}

/** The size of a saved figure does not depend on the screen. */
const slideWidth = 820;
const slideMargin = 20;
/** In percent of the window. */
const maxPreviewHeight = 60;
const pngWidth = 2 * slideWidth;

function Preview({ drawing, hasAnswers }: Omit<Props, "buttonClass">) {
  const svg = useRef<SVGSVGElement>(null);
  const [showsAnswers, setShowsAnswers] = useState(true);
  const shown = showsAnswers ? drawing : withoutAnswers(drawing);
  const layout = layOutTable(shown, { width: slideWidth, height: Number.POSITIVE_INFINITY });

  const name = hasAnswers && showsAnswers ? "logs-with-answers" : "logs";
  const saveSvg = () => svg.current && downloadText(`${name}.svg`, exportSvg(svg.current), "image/svg+xml");
  const savePng = async () =>
    svg.current &&
    downloadBlob(`${name}.png`, await exportPng(pngWidth / svg.current.clientWidth, svg.current));
  return (
    <div class="save-figure">
      <div class="slide" style={{ maxWidth: `${(maxPreviewHeight * layout.width) / layout.height}dvh` }}>
        <LogTable drawing={shown} layout={layout} margin={slideMargin} svgRef={svg} />
      </div>
      <p>
        {hasAnswers && (
          <label>
            <input type="checkbox" checked={showsAnswers} onChange={() => setShowsAnswers(!showsAnswers)} />{" "}
            Include the answers
          </label>
        )}
        <button type="button" class="button" onClick={saveSvg}>
          Save as SVG
        </button>
        <button type="button" class="button" onClick={savePng}>
          Save as PNG
        </button>
      </p>
    </div>
  );
}
