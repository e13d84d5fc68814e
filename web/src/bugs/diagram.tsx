import { useRef } from "preact/hooks";
import type { Frame } from "../engine/types";
import { px } from "../shared/geometry";
import { useSize } from "../shared/size";
import { millisecond } from "../shared/time";
import { Axis, fitLabel, roleBars, selectArrows } from "./diagram-layout";

/** The run that RunDiagram draws, and the steps of the bug's explanation to mark in it. */
interface DiagramProps {
  /** The simulation state at the end of the run, including all past messages. */
  frame: Frame;
  /** The time of each step of the bug's explanation, in simulated nanoseconds. */
  moments: readonly number[];
  /** The index of the step that the user has selected in the bug's explanation. */
  current: number;
}

/** A sequence diagram of a bug's run: time runs left to right, with a lane for each member. */
export function RunDiagram({ frame, moments, current }: DiagramProps) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 1200, height: 240 });
  const axis = new Axis(moments, 44, width - 44);
  const lane = (height - 30) / frame.members.length;
  const y = (id: number) => lane * (frame.members.findIndex((m) => m.id === id) + 0.5);
  const bar = Math.min(22, lane * 0.5);
  const bars = roleBars(frame.tracks?.roles ?? [], axis).map((r) => {
    const [from, to] = [axis.x(Math.max(r.from, axis.from)), axis.x(r.until || axis.until)];
    return { role: r.role, from, to, label: fitLabel(r, to - from), lane: y(r.member) };
  });
  return (
    <div class="figure run-diagram" ref={box}>
      <svg
        role="img"
        aria-label="The run from left to right, a line for each member"
        viewBox={`0 0 ${width} ${height}`}
      >
        {frame.members.map((m) => (
          <g key={m.id}>
            <text class="f-start" x="0" y={px(y(m.id) + 5)} font-size="16" font-weight="700">
              {m.name}
            </text>
            <path class="s-lane" d={`M44 ${px(y(m.id))}H${px(width)}`} />
          </g>
        ))}
        {bars.map(({ role, from, to, label, lane }) => (
          <g key={`${lane} ${from}`} class={`s-${role}`}>
            <rect
              class="s-bar"
              x={px(from)}
              y={px(lane - bar / 2)}
              width={px(Math.max(3, to - from))}
              height={bar}
              rx="4"
            />
            {label.inside && (
              <text class="f-start" x={px(from + 6)} y={px(lane + 5)} font-size="14" font-weight="600">
                {label.text}
              </text>
            )}
          </g>
        ))}
        {selectArrows(frame, moments, axis).map((a) => {
          const side = Math.sign(y(a.to) - y(a.from)) * (bar / 2 + 1);
          const [x, from, to] = [axis.x(a.sent), y(a.from) + side, y(a.to) - side];
          if (a.dropped) return <DroppedMessage key={a.id} x={x} from={from} down={side > 0} />;
          return (
            <path
              key={a.id}
              class={`s-arrow ${a.kind}`}
              marker-end="url(#head)"
              d={`M${px(x)} ${px(from)}L${px(axis.x(a.arrived))} ${px(to)}`}
            />
          );
        })}
        <defs>
          <marker
            id="head"
            viewBox="0 0 10 10"
            refX="9"
            refY="5"
            markerWidth="7"
            markerHeight="7"
            orient="auto-start-reverse"
          >
            <path class="s-head" d="M0 0 10 5 0 10z" />
          </marker>
        </defs>
        {moments.map((m, i) => (
          <g key={m} class={i === moments.length - 1 ? "s-violation" : ""}>
            {(i === moments.length - 1 || i === current) && (
              <path class="s-moment" d={`M${px(axis.x(m))} 0V${px(height - 24)}`} />
            )}
            <text x={px(axis.x(m))} y={px(height - 6)} font-size="14">
              {formatShortTime(m)}
            </text>
          </g>
        ))}
        {bars
          .filter((b) => !b.label.inside)
          .map(({ role, from, to, label, lane }) => (
            <text
              key={`${lane} ${from}`}
              class={`f-note s-above ${role}`}
              x={px((from + to) / 2)}
              y={px(lane - bar / 2 - 5)}
              font-size="14"
            >
              {label.text}
            </text>
          ))}
      </svg>
    </div>
  );
}

/**
 * Draws a lost message as a short line that starts at (`x`, `from`), slants up or down, and ends in a cross.
 */
function DroppedMessage({ x, from, down }: { x: number; from: number; down: boolean }) {
  const by = down ? 12 : -12;
  return <path class="s-arrow lost" d={`M${px(x)} ${px(from)}l9 ${by}m-4-4 8 8m0-8-8 8`} />;
}

/** Formats `time`, in nanoseconds, with three or four significant digits: "152 ms", "1.204 s". */
function formatShortTime(time: number): string {
  return time < 1000 * millisecond
    ? `${Number((time / millisecond).toPrecision(3))} ms`
    : `${Number((time / 1e9).toPrecision(4))} s`;
}
