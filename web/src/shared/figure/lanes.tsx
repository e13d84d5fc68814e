import { useId, useRef } from "preact/hooks";
import type { Bar, Lanes, LeaseSpan } from "../../engine/figure";
import { useSize } from "../size";
import { type Band, type LanesLayout, layOutLanes, leaseOutline, type PlacedArrow } from "./lanes-layout";
import { toneClass } from "./signs";
import { Cross, fittingLabel, Label, Pill, pillWidth, textWidth } from "./svg-signs";

/** Leases, keys and clients over time. It takes the width of its parent, and the height that its lanes need. */
export function LanesFigure({ lanes }: { lanes: Lanes }) {
  const ref = useRef<HTMLDivElement>(null);
  const layout = layOutLanes(lanes, useSize(ref, { width: 800, height: 0 }).width);
  const { fontSize, left, width, height } = layout;
  const hatch = useId();
  return (
    <div class="k-drawing" ref={ref}>
      <svg role="img" aria-label={lanes.description} height={height} viewBox={`0 0 ${width} ${height}`}>
        <pattern id={hatch} width="8" height="8" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
          <path class="k-hatch" d="M4 0v8" />
        </pattern>
        {layout.bands.map((band, i) => {
          const lane = lanes.lanes?.[i];
          const y = (band.top + band.bottom) / 2;
          return (
            <g key={i}>
              <Label x={0} y={y} size={fontSize + 1} class="k-name">
                {lane?.name}
              </Label>
              {lane?.dotted && <path class="k-dotted" d={`M${left} ${y}H${width}`} />}
              {lane?.leases?.map((lease, j) => (
                <LeaseShape key={j} lease={lease} start={lanes.start} band={band} layout={layout} />
              ))}
              {lane?.bars?.map((bar, j) => (
                <BarShape key={j} bar={bar} band={band} layout={layout} hatch={hatch} />
              ))}
            </g>
          );
        })}
        {layout.arrows.map((placed, i) => (
          <ArrowShape key={i} placed={placed} size={fontSize} />
        ))}
        {layout.ticks.map((tick) => (
          <Label
            key={tick.text}
            x={tick.x}
            y={height - 11}
            size={fontSize - 0.5}
            anchor="middle"
            class="k-muted"
          >
            {tick.text}
          </Label>
        ))}
      </svg>
    </div>
  );
}

function BarShape({
  bar,
  band,
  layout,
  hatch,
}: {
  bar: Bar;
  band: Band;
  layout: LanesLayout;
  hatch: string;
}) {
  const size = layout.fontSize;
  const from = layout.x(bar.from);
  const width = layout.x(bar.to) - from - 2;
  if (width <= 0) return null;
  const y = (band.top + band.bottom) / 2;
  const box = { x: from, y: band.top, width, height: band.bottom - band.top, rx: 5 };
  const deleted = bar.kind === "deleted";
  const centred = bar.kind === "paused" || bar.kind === "waiting";
  // A narrow bar keeps its shortest label or its cross, and loses the pill.
  const essential = deleted ? 12 : textWidth(bar.labels?.at(-1) ?? "", size);
  const pill = bar.revision ? pillWidth(bar.revision, size - 1) + 4 : 0;
  const showPill = bar.revision && 4 + pill + essential <= width;
  const afterPill = from + (showPill ? 4 + pill : Math.min(size / 2, Math.max(2, (width - essential) / 2)));
  const textStart = afterPill + (deleted ? 15 : 0);
  return (
    <g class={`k-bar k-bar-${bar.kind} ${toneClass(bar.tone)}`}>
      {!deleted && bar.kind !== "waiting" && <rect {...box} class="k-box" />}
      {bar.kind === "paused" && <rect {...box} fill={`url(#${hatch})`} />}
      {showPill ? <Pill x={from + 4} y={y} size={size - 1} revision={bar.revision ?? 0} /> : null}
      {deleted && <Cross x={afterPill} y={y} size={8} />}
      <Label
        x={centred ? from + width / 2 : textStart}
        y={y}
        size={size}
        anchor={centred ? "middle" : "start"}
      >
        {fittingLabel(bar.labels, size, from + width - textStart)}
      </Label>
    </g>
  );
}

function LeaseShape(props: { lease: LeaseSpan; start: number; band: Band; layout: LanesLayout }) {
  const { lease, band, layout } = props;
  const size = layout.fontSize;
  const corners = leaseOutline(lease, props.start);
  if (!corners[0]) return null;
  const from = layout.x(corners[0][0]);
  const to = layout.x(lease.to);
  const y = (fraction: number) => band.bottom - fraction * (band.bottom - band.top);
  const path = corners.map(([time, fraction]) => `L${layout.x(time)} ${y(fraction)}`).join("");
  return (
    <g>
      <path class="k-drain" d={`M${from} ${band.bottom}${path}V${band.bottom}z`} />
      <Label x={from + 6} y={band.bottom - size * 0.75} size={size}>
        {fittingLabel(lease.labels, size, (to - from) * (lease.expired ? 0.6 : 1) - 8)}
      </Label>
      {lease.expired && to - layout.left > textWidth("expires", size) && (
        <Label x={to} y={band.top + size * 0.5} size={size} anchor="end" class="k-bad">
          expires
        </Label>
      )}
    </g>
  );
}

function ArrowShape({ placed, size }: { placed: PlacedArrow; size: number }) {
  const { arrow, x, tail, head, label } = placed;
  const back = 9 * Math.sign(tail - head);
  const rejected = arrow.tone === "stale";
  return (
    <g class={`k-arrow ${toneClass(arrow.tone)}`}>
      <path class="k-shaft" d={`M${x} ${tail}V${head + back * 0.7}${rejected ? "m-7 0h14" : ""}`} />
      {!rejected && <path class="k-head" d={`M${x} ${head}l-5 ${back}h10z`} />}
      {label && (
        <Label x={label.x} y={label.y} size={size} anchor={label.x > x ? "start" : "end"}>
          {label.text}
        </Label>
      )}
    </g>
  );
}
