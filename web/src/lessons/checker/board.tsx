import type { Puzzle, PuzzleOp } from "../../engine/checker-page";
import { Bar, Bars, Lane } from "../../shared/figure/bars";
import { Drawing, dishes, Face } from "../../shared/figure/drawings";
import { clampToBar, type Dot, type Move, page, toneOf } from "./place";
import { texts } from "./texts";

interface BoardProps {
  puzzle: Puzzle;
  dots: Dot[];
  /** Shows a dot at another place while it is dragged. */
  onDrag: (move: Move | undefined) => void;
  onMove: (move: Move) => void;
}

/** The site's content security policy forbids style attributes in HTML, so a prerendered board has only bare bars. */
const isPrerendered = import.meta.env.SSR;

/** Ann's and Bob's bars, with the store's value between them. */
export function Board(props: BoardProps) {
  const { puzzle, dots } = props;
  const bar = (op: PuzzleOp, i: number) =>
    isPrerendered ? (
      <svg key={i} class="h-sketch" aria-hidden="true">
        <rect x={`${op.from}%`} width={`${op.to - op.from}%`} height="100%" rx="12" />
      </svg>
    ) : (
      <Bar key={i} {...op}>
        <Slider {...props} op={op} index={i} />
      </Bar>
    );
  const lane = (client: string) => (
    <Lane
      label={
        <>
          <Face /> {client}
        </>
      }
    >
      {puzzle.ops.map((op, i) => op.client === client && bar(op, i))}
    </Lane>
  );
  return (
    <Bars axis="time">
      {lane("Ann")}
      <Lane label="The store">
        <Ribbon puzzle={puzzle} dots={isPrerendered ? [] : dots} />
      </Lane>
      {lane("Bob")}
    </Bars>
  );
}

const keySteps: Record<string, number> = {
  ArrowLeft: -4,
  ArrowDown: -4,
  ArrowRight: 4,
  ArrowUp: 4,
  Home: -100,
  End: 100,
};

/** A dot. Its whole bar takes taps and drags. */
function Slider({ op, index, dots, onDrag, onMove }: BoardProps & { op: PuzzleOp; index: number }) {
  const rank = dots.findIndex((dot) => dot.op === index);
  const dot = dots[rank];
  if (!dot) return null;

  const follow = (event: PointerEvent, report: (move: Move) => void) => {
    const bar = event.currentTarget as HTMLElement;
    if (event.type === "pointerdown" && event.button === 0) bar.setPointerCapture(event.pointerId);
    if (!bar.hasPointerCapture(event.pointerId)) return;

    const { left, width } = bar.getBoundingClientRect();
    report([index, clampToBar(op, op.from + ((event.clientX - left) / width) * (op.to - op.from))]);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = keySteps[event.key];
    if (!step || event.altKey || event.metaKey) return;
    event.preventDefault();
    onMove([index, clampToBar(op, dot.time + step)]);
  };
  return (
    <div
      role="slider"
      tabIndex={0}
      aria-label={`${op.client}: ${op.request}, ${op.response}, from time ${op.from} to ${op.to}`}
      aria-valuemin={op.from}
      aria-valuemax={op.to}
      aria-valuenow={dot.time}
      aria-valuetext={`Time ${dot.time}, position ${rank + 1}: ${dot.text}`}
      onPointerDown={(event) => follow(event, onDrag)}
      onPointerMove={(event) => follow(event, onDrag)}
      onPointerUp={(event) => follow(event, onMove)}
      onLostPointerCapture={() => onDrag(undefined)}
      onKeyDown={onKeyDown}
    >
      <b
        class={`h-dot ${toneOf(dot)}`}
        style={{ left: `${((dot.time - op.from) / (op.to - op.from)) * 100}%` }}
      >
        {rank + 1}
      </b>
    </div>
  );
}

/** The store's value over time, and a pin to it from each dot. */
function Ribbon({ puzzle, dots }: Pick<BoardProps, "puzzle" | "dots">) {
  const changes = [{ time: 0, value: page.initial }, ...dots].filter(
    (c, i, all) => c.value !== all[i - 1]?.value,
  );
  return (
    <>
      {changes.map(({ time, value }, i) => (
        <div
          key={value}
          class={`h-value h-${value}`}
          style={
            isPrerendered ? undefined : { left: `${time}%`, right: `${100 - (changes[i + 1]?.time ?? 100)}%` }
          }
        >
          <Drawing>{dishes[value]?.()}</Drawing> <b>{value}</b>
        </div>
      ))}
      {dots.map((dot) => (
        <div
          key={dot.op}
          class={`h-pin ${toneOf(dot)} ${puzzle.ops[dot.op]?.client === "Ann" ? "h-above" : ""}`}
          style={{ "--time": `${dot.time}%` }}
        >
          {dot.mismatch && <b>{dot.mismatch}</b>}
        </div>
      ))}
    </>
  );
}

/** All puzzles with their verdicts. */
export function Recap({ onPick }: { onPick: (puzzle: number) => void }) {
  return (
    <div class="h-recap">
      {page.puzzles.map(({ ops, linearizable }, i) => (
        <button key={i} type="button" class={linearizable ? "h-good" : "h-bad"} onClick={() => onPick(i)}>
          <b>{texts[i]?.title}</b>
          <svg class="h-sketch" viewBox="0 0 100 44" aria-hidden="true">
            {ops.map(({ client, from, to, request, response, unknown }) => (
              <g key={from} transform={`translate(${from} ${client === "Ann" ? 0 : 24})`}>
                <rect width={to - from} height="20" rx="3" stroke-dasharray={unknown ? 4 : 0} />
                <text x={(to - from) / 2} y="8.5">
                  {request}
                </text>
                <text x={(to - from) / 2} y="16" font-weight="700">
                  {response}
                </text>
              </g>
            ))}
          </svg>
          <span>
            <small class="h-wide">porcupine says</small> {linearizable ? "linearizable" : "violation"}
          </span>
        </button>
      ))}
    </div>
  );
}
