import { useRef, useState } from "preact/hooks";
import { noLeader } from "../../engine/measures";
import type { Row } from "../../engine/plot";
import { keepOffline } from "../../shared/offline";
import { DotPlot } from "../../shared/plot/dot-plot";
import { layOut } from "../../shared/plot/layout";
import { useSize } from "../../shared/size";

keepOffline(import.meta.url);

/** A row for each stop of the slider, which teach/internal/lessonsgen writes during the build. */
const stops = Object.values(
  import.meta.glob<Row[]>("../../../engine/lessons/plots/randomness.json", {
    import: "default",
    eager: true,
  }),
).flat();

/** Shows how long the lesson's cluster has no leader, with a slider for the range of its timeouts. */
export function Randomness() {
  const [stop, setStop] = useState(2);
  const box = useRef<HTMLDivElement>(null);
  const size = useSize(box, { width: 600, height: 300 });
  const row = stops[stop];
  if (!row) return null;

  const { measured, unfinished, median, max } = row.summary;
  return (
    <div class="randomness">
      <p>Each dot is one crash. Every tie adds another timeout.</p>
      <div class="plot-box" ref={box}>
        <svg class="plot" {...size} role="img" aria-label={`${noLeader.title}: median ${median.text}`}>
          <DotPlot
            layout={layOut({ rows: [row], axisRows: stops, measure: noLeader, seeds: measured }, size)}
          />
        </svg>
      </div>
      <label>
        <span>
          Everyone waits <b>{row.name}</b>
        </span>
        <input
          type="range"
          max={stops.length - 1}
          value={stop}
          aria-valuetext={row.name}
          onInput={(event) => setStop(event.currentTarget.valueAsNumber)}
        />
      </label>
      <p aria-live="polite">
        {unfinished > 0
          ? `In ${unfinished} of ${measured} runs, nobody wins in time.`
          : `All ${measured} runs elect a leader. The slowest takes ${max.text}.`}
      </p>
    </div>
  );
}
