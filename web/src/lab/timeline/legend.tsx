import type { Op } from "../../engine/types";
import { OpShape } from "./op-bar";

/** The fields of a client operation that determine the shape of its bar in the timeline. */
type OpKind = Pick<Op, "outcome" | "serializable">;

/** The kinds of client operations that the timeline's legend explains, in display order. */
const legendEntries: readonly (OpKind & { label: string })[] = [
  { outcome: "succeeded", serializable: false, label: "succeeded" },
  { outcome: "succeeded", serializable: true, label: "serializable read: may be stale" },
  { outcome: "stale", serializable: true, label: "stale read" },
  { outcome: "failed", serializable: false, label: "comparison failed" },
  { outcome: "refused", serializable: false, label: "refused: did not happen" },
  { outcome: "unknown", serializable: false, label: "unknown: no response" },
];

/**
 * Explains the bar shapes that represent client operations in the timeline, for the shapes used by `ops`.
 */
export function TracksLegend({ ops }: { ops: readonly Op[] }) {
  const present = new Set(ops.map((op) => legendLabel(op)));
  const shown = legendEntries.filter((k) => present.has(k.label));
  if (shown.length === 0) return null;
  return (
    <ul class="tracks-legend" aria-label="Meaning of the bars">
      {shown.map((kind) => (
        <li key={kind.label}>
          <svg width="24" height="16" viewBox="0 0 24 16" aria-hidden="true">
            <g class={`op ${kind.outcome}`}>
              <OpShape op={kind} x={2} y={2.5} width={20} />
            </g>
          </svg>
          {kind.label}
        </li>
      ))}
      {ops.some((op) => op.effect > 0) && (
        <li>
          <svg width="10" height="16" viewBox="0 0 10 16" aria-hidden="true">
            <path class="effect-key" d="M5 0v16" />
          </svg>
          took effect
        </li>
      )}
    </ul>
  );
}

/** Returns the legend's label for operations like `op`, or "" if the legend has none. */
function legendLabel(op: OpKind): string {
  return (
    legendEntries.find((k) => k.outcome === op.outcome && k.serializable === op.serializable)?.label ?? ""
  );
}
