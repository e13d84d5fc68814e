import { useMemo, useRef } from "preact/hooks";
import type { RequestSpan, Span, Step, Tenure } from "../engine/types";
import { fittingLabel, shorten } from "../shared/figure/svg-signs";
import { type Player, useFrame } from "../shared/player";
import { useMediaQuery, useSize } from "../shared/size";
import { termClass } from "../shared/term";
import { formatTime, second } from "../shared/time";
import { phoneQuery } from "./state";
import { type Axis, layOutAxis, spread } from "./strip-layout";

// The measures of the strip, in pixels at the normal font size. story.css has the sum of the heights.
const movesHeight = 19;
const leaderHeight = 17;
const laneHeight = 15;
const footHeight = 20;
const namesWidth = 40;
const moveRadius = 7.5;
const fontSize = 11;

/** A pointer chooses the nearest stop or move within this distance. Beyond it, the engine has to find a stop. */
const snapDistance = 30;

/** The time axis: moves, leaders, outages and requests. It is one slider, which snaps to the stops of the run. */
export function Strip({ player }: { player: Player }) {
  const box = useRef<HTMLDivElement>(null);
  const size = useSize(box, { width: 0, height: 0 });
  const hasLanes = !useMediaQuery(phoneQuery);
  const strip = useFrame(player, "strip");
  const story = useFrame(player, "story");
  const time = useFrame(player, "time");
  const end = useFrame(player, "end");
  const simulated = useFrame(player, "simulated");
  const cards = useFrame(player, "cards");

  const lanes = hasLanes ? cards : [];
  const footTop = movesHeight + leaderHeight + lanes.length * laneHeight;
  const height = footTop + (hasLanes ? footHeight : 0);
  const width = size.height > 0 ? (size.width * height) / size.height : 0;
  const left = hasLanes ? namesWidth : moveRadius;
  const right = Math.max(left + 1, width - moveRadius);
  const moves = story.filter((step) => step.number > 0);
  const axis = useMemo(
    () =>
      layOutAxis(
        strip,
        moves.map((step) => step.time),
        end,
        left,
        right,
      ),
    [strip, story, end, left, right],
  );

  const place = ({ from, to }: Span) => {
    const x = axis.xOf(from);
    return { x, width: axis.xOf(to || simulated) - x };
  };
  const currentMove = story.findLast((step) => !step.isFuture)?.time ?? strip.from;
  const nextMove = story.find((step) => step.isFuture)?.time ?? end + 1;
  const ticks = strip.stops.filter((stop) => currentMove < stop && stop < nextMove);
  const cursor = axis.xOf(time);
  const isClockOnLeft = cursor > width / 2;
  const handlers = useSliding(
    player,
    axis,
    width,
    strip.isBusy ? null : [...moves.map((step) => step.time), ...strip.stops],
  );

  return (
    <div
      class={story.length === 0 ? "strip desk" : "strip"}
      ref={box}
      role="slider"
      tabIndex={0}
      aria-label="Time"
      aria-valuemin={strip.from / second}
      aria-valuemax={end / second}
      aria-valuenow={time / second}
      aria-valuetext={`${formatTime(time)}, ${describeTenure(strip.tenures.findLast((t) => t.span.from <= time))}`}
      {...handlers}
    >
      <svg viewBox={`0 0 ${width} ${height}`} aria-hidden="true" font-size={fontSize}>
        <Moves steps={moves} axis={axis} left={left} right={right} />
        <g transform={`translate(0 ${movesHeight})`}>
          {hasLanes && <text y={leaderHeight / 2}>leader</text>}
          {strip.tenures.map((tenure) => (
            <TenureBar key={tenure.span.from} tenure={tenure} {...place(tenure.span)} />
          ))}
          <Breaks axis={axis} />
        </g>
        {lanes.map(({ name, client }, i) => (
          <g key={name} transform={`translate(0 ${movesHeight + leaderHeight + (i + 0.5) * laneHeight + 1})`}>
            <text>{shorten(name, fontSize, namesWidth)}</text>
            <path class="lane" d={`M${left} 0H${right}`} />
            {strip.requests
              .filter((request) => request.client === client)
              .map((request, k) => (
                <RequestBar key={k} request={request} place={place} />
              ))}
          </g>
        ))}
        <rect class="later" x={cursor} y={movesHeight} width={width} height={footTop - movesHeight + 1} />
        <path class="stops" d={ticks.map((stop) => `M${axis.xOf(stop)} ${footTop + 2}v4`).join("")} />
        <path class="cursor" d={`M${cursor} ${movesHeight - 2}V${height - 8}`} />
        <circle class="knob" cx={cursor} cy={height - 7} r={6} />
        <text
          class="clock desk"
          x={cursor + (isClockOnLeft ? -10 : 10)}
          y={height - 7}
          text-anchor={isClockOnLeft ? "end" : "start"}
        >
          {formatTime(time)}
        </text>
      </svg>
    </div>
  );
}

/**
 * Returns the event handlers of the slider. `width` is that of the drawing, and `stops` are the known times to snap
 * to. A busy run has null, because its stops are too dense for that.
 */
function useSliding(player: Player, axis: Axis, width: number, stops: number[] | null) {
  // Seeking can simulate more of the run, and so change the axis. A drag keeps the one with which it has begun.
  const draggedAxis = useRef<Axis | null>(null);
  const wanted = useRef<number | null>(null);

  // While the engine seeks, only the latest position of the knob is remembered.
  const slideTo = async (time: number) => {
    const isSeeking = wanted.current !== null;
    wanted.current = time;
    if (isSeeking) return;

    for (let done = -1; done !== wanted.current;) {
      done = wanted.current;
      const isExact = !stops || stops.includes(done) || done >= (player.frame.value?.end ?? 0);
      await player.goTo(done, isExact ? "seek" : "snap");
    }
    wanted.current = null;
  };

  const onPointerMove = (event: PointerEvent) => {
    if (!draggedAxis.current) return;
    const { xOf, timeAt } = draggedAxis.current;
    const box = (event.currentTarget as Element).getBoundingClientRect();
    const x = ((event.clientX - box.left) * width) / box.width;

    const distanceTo = (time: number) => Math.abs(xOf(time) - x);
    const [nearest] = (stops ?? [])
      .filter((t) => distanceTo(t) < snapDistance)
      .sort((a, b) => distanceTo(a) - distanceTo(b));
    const isAtEnd = x >= xOf(Number.POSITIVE_INFINITY);
    void slideTo(isAtEnd ? timeAt(x) : (nearest ?? timeAt(x)));
  };

  const keys: Record<string, () => unknown> = {
    ArrowLeft: () => player.step("back"),
    ArrowRight: () => player.step(),
    Home: () => player.goTo(axis.timeAt(0)),
    End: () => player.goTo(axis.timeAt(width)),
  };
  return {
    onPointerMove,
    onPointerDown(event: PointerEvent) {
      if (event.button !== 0) return;
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      draggedAxis.current = axis;
      onPointerMove(event);
    },
    onLostPointerCapture() {
      draggedAxis.current = null;
    },
    onKeyDown(event: KeyboardEvent) {
      if (keys[event.key]) event.preventDefault();
      keys[event.key]?.();
    },
  };
}

/** The numbers of the story's steps. If they don't all fit, the current one keeps its number. */
function Moves({ steps, axis, left, right }: { steps: Step[]; axis: Axis; left: number; right: number }) {
  const current = steps.findLast((step) => !step.isFuture);
  const xs = steps.map((step) => axis.xOf(step.time));
  const centres = spread(xs, 2 * moveRadius + 1, left, right);
  return steps.map((step, i) => {
    const centre = centres?.[i] ?? xs[i];
    return (
      <g key={step.number} class={step === current ? "move current" : "move"}>
        <path d={`M${centre} ${2 * moveRadius - 1}L${xs[i]} ${movesHeight}`} />
        {(centres || step === current) && (
          <>
            <circle cx={centre} cy={moveRadius} r={moveRadius} />
            <text x={centre} y={moveRadius}>
              {step.number}
            </text>
          </>
        )}
      </g>
    );
  });
}

function describeTenure(tenure: Tenure | undefined): string {
  if (tenure?.leader) return `S${tenure.leader} leads term ${tenure.term}`;
  const duration = tenure?.span.duration;
  return duration ? `no leader has a quorum for ${duration}` : "no leader has a quorum";
}

function TenureBar({ tenure, x, width }: { tenure: Tenure; x: number; width: number }) {
  const { span, leader, term } = tenure;
  const { duration } = span;
  const labels = leader > 0 ? [`S${leader}`] : duration ? [`outage, ${duration}`, duration] : ["outage"];
  return (
    width > 0 && (
      <g class={leader > 0 ? `tenure ${termClass(term)}` : "tenure outage"}>
        <title>{describeTenure(tenure)}</title>
        <rect x={x} width={width} height={leaderHeight} rx={3} />
        <text x={leader > 0 ? x + 4 : x + width / 2} y={leaderHeight / 2}>
          {fittingLabel(labels, fontSize - 1, width)}
        </text>
      </g>
    )
  );
}

/** The breaks in the axis, each with the time that it stands for. */
function Breaks({ axis }: { axis: Axis }) {
  return axis.gaps
    .filter((gap) => gap.isBreak)
    .map(({ from, to, left, right }) => {
      const width = Math.min(26, (right - left) * 0.8);
      return (
        <g key={from} class="break" transform={`translate(${(left + right) / 2} 0)`}>
          <rect x={-width / 2} y={-1} width={width} height={leaderHeight + 2} />
          <text y={leaderHeight / 2}>
            {fittingLabel([`${Math.round((to - from) / second)} s`], fontSize - 2, width + 4)}
          </text>
        </g>
      );
    });
}

type Place = (span: Span) => { x: number; width: number };

function RequestBar({ request, place }: { request: RequestSpan; place: Place }) {
  const { span, hasFailed, isSlow, longestWait } = request;
  const bar = place(span);
  const { duration } = span;
  const shape = { y: -laneHeight / 2 + 1.5, height: laneHeight - 3 };
  return (
    <g class={`request${isSlow || hasFailed ? " unusual" : ""}${hasFailed ? " failed" : ""}`}>
      <title>{[duration || "no response yet", hasFailed && "failed"].filter(Boolean).join(", ")}</title>
      <rect {...shape} x={bar.x} width={Math.max(1, bar.width)} rx={4} />
      {longestWait && <rect class="wait" {...shape} {...place(longestWait)} />}
      <text x={bar.x + bar.width / 2}>{fittingLabel([duration], fontSize - 1, bar.width - 1)}</text>
    </g>
  );
}
