import type { Op } from "../../engine/types";
import { px } from "../../shared/geometry";
import { formatTime } from "../../shared/time";
import { describeOutcome } from "../console/transcript";
import { Memo } from "../ui/memo";
import { type Scale, toPixel } from "./scale";

/** A client operation to draw in the timeline, with the time axis and the y coordinate of its row. */
interface OpBarProps {
  op: Op;
  scale: Scale;
  y: number;
  /**
   * The simulated time at which the operation's bar ends. For a completed operation, this is its return
   * time.
   */
  until: number;
  highlighted: boolean;
}

/** The height of an operation's bar in the timeline, in pixels. */
const barHeight = 11;

/** The minimum width of an operation's bar, in pixels, so that fast operations stay visible. */
const minBarWidth = 6;

/**
 * An operation from its call to its response. Shape and colour show the outcome: successful bars are round
 * and filled, failed comparisons square with a line along them, rejected requests empty and crossed out.
 * Unknown and pending ones are open to the right. Serializable reads are half as high. A tick shows when
 * the operation took effect.
 */
export function OpBar({ op, scale, y, until, highlighted }: OpBarProps) {
  // Memoized, because few operations change from one frame to the next.
  return (
    <Memo deps={[op, until, scale, y, highlighted]}>
      {() => {
        const x = toPixel(scale, op.call);
        const width = Math.max(minBarWidth, toPixel(scale, until) - x);
        return (
          <g class={`op ${op.outcome}`} data-op={op.id}>
            <title>{describeOp(op)}</title>
            {highlighted && (
              <g class="halo">
                <rect x={px(x - 4)} y={y - 3} width={px(width + 8)} height={barHeight + 8} rx="9" />
                <text x={px(x + width + 7)} y={y + 11}>
                  {op.id}
                </text>
              </g>
            )}
            <OpShape op={op} x={x} y={y + 1} width={width} />
            {op.effect > 0 && (
              <EffectTick at={toPixel(scale, op.effect)} from={x} until={x + width} y={y + 1} />
            )}
          </g>
        );
      }}
    </Memo>
  );
}

/** Returns the tooltip for `op`: its client, request and outcome, and when it took effect. */
function describeOp(op: Op): string {
  const kind =
    op.outcome === "stale" ? " (stale)" : op.serializable ? " (serializable: the response may be stale)" : "";
  const effect = op.effect > 0 ? `; took effect at ${formatTime(op.effect)}, revision ${op.revision}` : "";
  return `${op.client}: ${op.request}${kind} → ${describeOutcome(op)}${effect}`;
}

/** Draws the bar for an operation's outcome, in the timeline or in its legend. */
export function OpShape(props: {
  op: Pick<Op, "outcome" | "serializable">;
  x: number;
  y: number;
  width: number;
}) {
  const { op, x, width } = props;
  const half = op.serializable;
  const y = half ? props.y + 3 : props.y;
  const height = half ? 5 : barHeight;
  switch (op.outcome) {
    case "succeeded":
    case "stale":
      return <rect class="body" x={px(x)} y={y} width={px(width)} height={height} rx={height / 2} />;
    case "failed":
      return (
        <>
          <rect class="body" x={px(x)} y={y} width={px(width)} height={height} />
          <path class="across" d={`M${px(x)} ${y + height / 2}h${px(width)}`} />
        </>
      );
    case "refused": {
      const middle = x + width / 2;
      return (
        <>
          <rect class="body" x={px(x)} y={y} width={px(width)} height={height} rx="2" />
          <path class="through" d={`M${px(middle - 3)} ${y + height + 2}l6 ${-height - 4}`} />
        </>
      );
    }
    default:
      return (
        <path
          class="body"
          d={`M${px(x + width)} ${y}H${px(x + 3)}q-3 0-3 3v${height - 6}q0 3 3 3H${px(x + width)}`}
        />
      );
  }
}

/**
 * Draws a tick at x coordinate `at`, where an operation took effect. If that is beyond the operation's bar,
 * which spans `from` to `until`, a line connects the two.
 */
function EffectTick({ at, from, until, y }: { at: number; from: number; until: number; y: number }) {
  const connector = at > until + 1 ? `M${px(until)} ${y + barHeight / 2}H${px(at)}` : "";
  return <path class="effect" d={`${connector}M${px(Math.max(from, at))} ${y - 2}v${barHeight + 4}`} />;
}
