import type { Bar as Operation } from "../engine/types";
import { Bar, Bars, Lane } from "../shared/figure/bars";

/**
 * Gives each call and each return an equal share of the axis. That keeps what precedes and what overlaps, which is all
 * that linearizability depends on, and an operation of a millisecond stays readable beside one of a minute.
 */
export function placeBars(ops: readonly Operation[]) {
  const endOf = (op: Operation) => op.return || Number.MAX_VALUE;
  const times = ops.flatMap((op) => [op.call, endOf(op)]).sort((a, b) => a - b);
  const gap = 4;
  const percent = (rank: number) => Math.round((rank * (100 + gap)) / times.length);
  return ops.map((op) => ({
    ...op,
    from: percent(times.indexOf(op.call)),
    to: percent(times.lastIndexOf(endOf(op)) + 1) - gap,
    unknown: op.return === 0,
  }));
}

/** Requests as bars, with a lane for each client. */
export function Requests({ ops }: { ops: readonly Operation[] }) {
  const bars = placeBars(ops);
  return (
    <Bars axis="time, not to scale">
      {[...new Set(bars.map((bar) => bar.client))].map((client) => (
        <Lane key={client} label={client}>
          {bars
            .filter((bar) => bar.client === client)
            .map((bar) => (
              <Bar key={bar.call} {...bar}>
                S{bar.member}
                {bar.revision > 0 && `: revision ${bar.revision}`}
                {bar.uncounted && (bar.stale ? ", stale, not counted" : ", not counted")}
                {bar.blamed && <span class="visually-hidden">, which the checker can’t explain</span>}
              </Bar>
            ))}
        </Lane>
      ))}
    </Bars>
  );
}
