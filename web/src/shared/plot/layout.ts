// Places the runs of an experiment: those with an exact value along an axis, and the others in a band beside it.
import { scaleLinear, scaleLog } from "d3-scale";
import type { Measure } from "../../engine/measures";
import type { Row, Value } from "../../engine/plot";
import type { Size } from "../size";

export interface PlotData {
  rows: readonly Row[];
  measure: Measure;
  /** The number of runs that each row will have. */
  seeds: number;
  /** The rows for which the axis must have room, if there are more than those shown. */
  axisRows?: readonly Row[];
}

export interface Dot {
  variant: number;
  seed: number;
  value: Value;
  x: number;
  y: number;
}

export type Layout = ReturnType<typeof layOut>;
export type RowLayout = Layout["rows"][number];
type Frame = ReturnType<typeof layOutFrame>;

export const isExact = (v: Value) => v.kind === "exact";
export const isFailed = (v: Value) => v.kind === "failed";
export const isUnfinished = (v: Value) => v.kind === "lowerBound" || v.kind === "error";

export function layOut(data: PlotData, size: Size) {
  const frame = layOutFrame(data, size);
  return { ...frame, rows: data.rows.map((row, variant) => layOutRow(row, variant, frame)) };
}

function layOutFrame({ rows, measure, seeds, axisRows = rows }: PlotData, { width, height }: Size) {
  const values = axisRows.flatMap((row) => row.values);
  const hasUnfinished = values.some(isUnfinished);
  const hasFailed = values.some(isFailed);
  const nameWidth = 30 + 12 * Math.max(...rows.map((row) => row.name.length));

  // A compact plot has each name and median above the dots, instead of in columns.
  const isCompact = width - nameWidth < 720;
  const [top, bottom] = isCompact ? [1, height - 42] : [30, height - 52];
  const bandWidth = isCompact ? 58 : 124;
  const failedX = width - (isCompact ? 0 : 200) - (hasFailed ? bandWidth : 0);
  const unfinishedX = failedX - (hasUnfinished ? bandWidth : 0);
  const left = isCompact ? 10 : nameWidth;
  const right = unfinishedX - 28; // half the width of the last tick's label

  const positions = values.filter(isExact).map((v) => v.position);
  const axis = { left, right, ...layOutAxis(positions, measure, left, right) };
  const bands = { hasUnfinished, hasFailed, unfinishedX, failedX, width: bandWidth };
  const rowHeight = (bottom - top) / rows.length;
  const dotSize = (isCompact ? 0.75 : 1) * Math.min(7, 28 / Math.cbrt(seeds));
  return { measure, seeds, width, height, isCompact, top, bottom, rowHeight, dotSize, axis, bands };
}

/** Times that differ widely get a logarithmic axis. Any other axis begins at 0. */
function layOutAxis(positions: number[], { unit }: Measure, left: number, right: number) {
  const min = Math.min(...positions);
  const max = Math.max(0, ...positions);
  const maxTicks = Math.max(2, (right - left) / 58);
  const isLog = unit === "time" && min > 0 && max > 12 * min;

  if (isLog) {
    const x = scaleLog([min / 1.15, max * 1.05], [left, right]);
    const beginningWith = (digits: string) =>
      x.ticks(20).filter((t) => digits.includes(t.toExponential().charAt(0)));
    const ticks = ["125", "13"].map(beginningWith).find((list) => list.length <= maxTicks + 1);
    return { isLog, x, ticks: ticks ?? beginningWith("1") };
  }

  const count = Math.min(6, maxTicks / 1.6);
  const x = scaleLinear([0, max || 1], [left, right]).nice(count);
  const isWhole = unit === "count" && positions.every(Number.isInteger);
  const ticks = positions.length === 0 ? [] : x.ticks(count);
  return { isLog, x, ticks: isWhole ? ticks.filter(Number.isInteger) : ticks };
}

function layOutRow(row: Row, variant: number, frame: Frame) {
  const { rowHeight, isCompact, bands } = frame;
  const top = frame.top + variant * rowHeight;
  const middle = top + rowHeight / 2 + (isCompact ? 10 : 0);
  const spread = Math.min(110, rowHeight / 2 - (isCompact ? 15 : 7));

  const all = row.values.map((value, i): Dot => ({ variant, seed: i + 1, value, x: 0, y: middle }));
  all.sort((a, b) => a.value.position - b.value.position);
  const only = (matches: (v: Value) => boolean) => all.filter((dot) => matches(dot.value));

  const exact = swarm(only(isExact), spread, all.length < frame.seeds, frame);
  const unfinished = stack(only(isUnfinished), bands.unfinishedX, top + rowHeight, frame);
  const failed = stack(only(isFailed), bands.failedX, top + rowHeight, frame);
  const dots = [...exact, ...unfinished.dots, ...failed.dots];
  return { ...row, top, middle, spread, exact, unfinished, failed, dots };
}

/** Multiples of this number, modulo 1, are spread most evenly. */
const goldenRatio = 1.618034;

/** Places sorted dots on the axis. They spread vertically with the number of their neighbours. */
function swarm(dots: Dot[], spread: number, isGrowing: boolean, { axis, dotSize }: Frame): Dot[] {
  const xs = dots.map((dot) => axis.x(dot.value.position));
  const reach = 2 * dotSize;
  let [first, end] = [0, 0];

  return dots.map((dot, rank) => {
    const x = xs[rank] ?? 0;
    while ((xs[first] ?? x) < x - reach) first++;
    while ((xs[end] ?? Number.POSITIVE_INFINITY) <= x + reach) end++;
    const extent = spread * Math.tanh(((end - first - 1) ** 0.8 * dotSize) / Math.min(2 * spread, 100));

    // Ranks give a more regular pattern than seeds, but each new run would make the dots jump.
    const offset = 2 * (((isGrowing ? dot.seed : rank) * goldenRatio) % 1) - 1;
    return { ...dot, x, y: dot.y + extent * offset };
  });
}

/** Piles up dots in a band, and leaves room for their number above. `pitch` is the distance between two. */
function stack(dots: Dot[], left: number, bottom: number, { bands, rowHeight, seeds }: Frame) {
  const width = bands.width - 8;
  const height = Math.max(8, rowHeight - 30);
  // A few dots are larger, so that a single failing seed is not overlooked.
  const capacity = dots.length <= 10 ? 10 : seeds;
  const columns = Math.ceil(width / Math.min(12, Math.sqrt((width * height) / capacity)));
  const pitch = width / columns;
  const place = (dot: Dot, i: number) => ({
    ...dot,
    x: left + 4 + ((i % columns) + 0.5) * pitch,
    y: bottom - 3 - (Math.floor(i / columns) + 0.5) * pitch,
  });
  return { pitch, middle: left + bands.width / 2, dots: dots.map(place) };
}
