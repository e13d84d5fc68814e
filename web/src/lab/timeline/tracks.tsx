import type { ComponentChildren } from "preact";
import type { FaultSpan, Op, RoleSpan, Tracks } from "../../engine/types";
import { roleLabel } from "../../shared/figure/member";
import { px } from "../../shared/geometry";
import { formatTick } from "../../shared/time";
import { Memo } from "../ui/memo";
import { Spacer } from "../ui/spacer";
import { OpBar } from "./op-bar";
import { clientRow, memberRow, type Rows } from "./rows";
import { axisTicks, type Scale, toPixel } from "./scale";

/** The timeline's data (`tracks`), with its horizontal (`scale`) and vertical (`rows`) layout. */
interface TracksProps {
  tracks: Tracks;
  scale: Scale;
  rows: Rows;
  /** The latest time simulated so far, in nanoseconds. */
  head: number;
  /** The simulated time up to which ongoing roles, faults and operations are drawn. */
  openEnd: number;
  hideLabels: boolean | undefined;
  /** The IDs of the client operations to highlight, because they are involved in a consistency violation. */
  highlighted: readonly number[];
}

/** Draws a timeline row for each member with its roles and faults, plus the row names, captions and axis. */
export function MemberTracks({
  tracks,
  scale,
  rows,
  head,
  openEnd,
  hideLabels,
}: Omit<TracksProps, "highlighted">) {
  return (
    <>
      <Axis scale={scale} y={rows.axis} hideLabels={hideLabels ?? false} />
      <Marks tracks={tracks} scale={scale} rows={rows} />
      {rows.members.map((id) => (
        <TrackName key={`member ${id}`} name={`S${id}`} y={memberRow(rows, id) + 11} />
      ))}
      <ClientNames tracks={tracks} rows={rows} />
      <ClipToAxis scale={scale} height={rows.axis}>
        {tracks.roles
          .filter((span) => spanEnd(span.until, openEnd) >= scale.from)
          .map((span) => (
            <RoleBar
              key={`${span.member} ${span.from}`}
              span={span}
              scale={scale}
              y={memberRow(rows, span.member)}
              until={spanEnd(span.until, openEnd)}
            />
          ))}
        {tracks.faults.map((span) => (
          <FaultBand
            key={`${span.label} ${span.from}`}
            span={span}
            scale={scale}
            rows={rows}
            head={head}
            openEnd={openEnd}
            covered={isCovered(span, tracks.faults, head)}
          />
        ))}
      </ClipToAxis>
    </>
  );
}

/** The number of consecutive client operations that share one SVG element in the timeline. */
const opsPerGroup = 32;

/**
 * Draws the client operations, in groups of consecutive IDs. Each group is a separate SVG element, because
 * browsers repaint an SVG as a whole, and only the newest operations change.
 */
export function OpTracks({ tracks, openEnd, ...rest }: Omit<TracksProps, "hideLabels" | "head">) {
  return (
    <>
      {groupOps(tracks.ops).map((ops) => (
        <OpGroup
          key={opGroupIndex(ops[0])}
          ops={ops}
          clients={tracks.clients}
          openEnd={ops.some((op) => op.return === 0) ? openEnd : 0}
          {...rest}
        />
      ))}
    </>
  );
}

/** Returns the index of the group of opsPerGroup consecutive operation IDs that contains `op`. */
function opGroupIndex(op: Op | undefined): number {
  return Math.floor((op?.id ?? 0) / opsPerGroup);
}

/** Splits `ops`, which must be sorted by ID, into groups that each cover opsPerGroup IDs. */
function groupOps(ops: readonly Op[]): Op[][] {
  const found: Op[][] = [];
  for (const op of ops) {
    const last = found.at(-1);
    if (last && opGroupIndex(last[0]) === opGroupIndex(op)) last.push(op);
    else found.push([op]);
  }
  return found;
}

/** The operations that share one SVG element, and the names of all clients in row order. */
interface OpGroupProps extends Omit<TracksProps, "tracks" | "hideLabels" | "head"> {
  ops: Op[];
  clients: readonly string[];
}

/** Draws the bars of `ops` in one SVG element, which re-renders only if they or the layout change. */
function OpGroup({ ops, clients, scale, rows, openEnd, highlighted }: OpGroupProps) {
  return (
    <Memo deps={[...ops, clients, scale, rows, openEnd, highlighted]}>
      {() => (
        <ClipToAxis class="op-layer" scale={scale} height={rows.axis}>
          {ops.map((op) => (
            <OpBar
              key={op.id}
              op={op}
              scale={scale}
              y={clientRow(rows, clients.indexOf(op.client))}
              until={spanEnd(op.return, openEnd)}
              highlighted={highlighted.includes(op.id)}
            />
          ))}
        </ClipToAxis>
      )}
    </Memo>
  );
}

/** The content to clip, and the time axis and height in pixels that bound it. */
interface ClipProps {
  /** The CSS class of the clipping <svg> element. Omit it when the element is nested inside another SVG. */
  class?: string;
  scale: Scale;
  height: number;
  children: ComponentChildren;
}

/** Clips `children` to the timeline's visible time range. */
function ClipToAxis({ class: kind, scale, height, children }: ClipProps) {
  const [x, width] = [scale.left - 8, Math.max(0, scale.right - scale.left + 16)];
  return (
    <svg
      class={kind}
      x={x}
      y="0"
      width={width}
      height={height}
      viewBox={`${x} 0 ${width} ${height}`}
      style={kind && { left: `${x}px` }}
      aria-hidden="true"
    >
      <Spacer x={x} width={width} height={height} />
      {children}
    </svg>
  );
}

/**
 * Returns the time up to which a timeline bar is drawn: `endTime`, or `ongoingEnd` if `endTime` is 0, which
 * means that the period has not ended.
 */
export function spanEnd(endTime: number, ongoingEnd: number): number {
  return endTime === 0 ? ongoingEnd : endTime;
}

/** Labels each client's row in the timeline. */
function ClientNames({ tracks, rows }: Pick<TracksProps, "tracks" | "rows">) {
  return (
    <>
      {tracks.clients.map((name, i) => (
        <TrackName key={name} name={name} y={clientRow(rows, i) + 10} />
      ))}
    </>
  );
}

/** The label at the left of a timeline row, truncated to 7 characters. */
function TrackName({ name, y }: { name: string; y: number }) {
  const short = name.length > 7 ? `${name.slice(0, 6)}…` : name;
  return (
    <text class="track-name" x="12" y={y}>
      {short}
    </text>
  );
}

/** Draws the horizontal time axis and its ticks at height `y`. */
function Axis({ scale, y, hideLabels }: { scale: Scale; y: number; hideLabels: boolean }) {
  return (
    <Memo deps={[scale, y, hideLabels]}>
      {() => {
        const all = axisTicks(scale).map((time) => ({ time, x: px(toPixel(scale, time)) }));
        return (
          <g class="axis">
            <path
              d={`M${px(scale.left)} ${y + 0.5}H${px(scale.right)}${all.map(({ x }) => `M${x} ${y}v4`).join("")}`}
            />
            {!hideLabels &&
              all.map(({ time, x }) => (
                <text key={time} x={x} y={y + 16} text-anchor={time === scale.until ? "end" : "middle"}>
                  {formatTick(time)}
                </text>
              ))}
          </g>
        );
      }}
    </Memo>
  );
}

/** Draws flags above the timeline for the scenario's captions and bookmarks, and for the first violation. */
function Marks({ tracks, scale, rows }: Pick<TracksProps, "tracks" | "scale" | "rows">) {
  const shown = tracks.marks.filter((m) => m.time >= scale.from && m.time <= scale.until);
  return (
    <g class="marks">
      {shown.map((m, i) => {
        const x = toPixel(scale, m.time);
        const room = toPixel(scale, shown[i + 1]?.time ?? scale.until) - x - 14;
        const maxChars = Math.floor(room / 6);
        return (
          <g key={`${m.time} ${m.text}`} transform={`translate(${px(x)} 0)`}>
            <title>{m.text}</title>
            <path class="mark-line" d={`M0.5 14V${rows.axis}`} />
            <path class="mark-flag" d="M0.5 15V4l8 4-8 4" />
            {m.text.length <= maxChars && (
              <text x="12" y="12">
                {m.text}
              </text>
            )}
          </g>
        );
      })}
      {tracks.violation >= scale.from && tracks.violation <= scale.until && (
        <g class="violation-mark" transform={`translate(${px(toPixel(scale, tracks.violation))} 0)`}>
          <title>The first violation</title>
          <path d={`M0 16V${rows.axis}`} />
          <circle cy="9" r="7" />
          <path class="cross" d="M-3 6l6 6M3 6l-6 6" />
        </g>
      )}
    </g>
  );
}

/** A period that a member spent in one role, drawn at height `y` up to the simulated time `until`. */
interface RoleBarProps {
  span: RoleSpan;
  scale: Scale;
  y: number;
  until: number;
}

/**
 * The bar for a role: thick for leaders and candidates, a thin line for followers, a dashed one for crashed
 * members.
 */
function RoleBar({ span, scale, y, until }: RoleBarProps) {
  const x = toPixel(scale, Math.max(span.from, scale.from)); // clamped to keep the label in view
  const width = Math.max(1, toPixel(scale, until) - x);
  const title = <title>{`${roleLabel(span)}, term ${span.term}`}</title>;
  if (span.role === "follower" || span.role === "down") {
    return (
      <path class={`track ${span.role}`} d={`M${px(x)} ${y + 6.5}h${px(width)}`}>
        {title}
      </path>
    );
  }
  return (
    <g>
      <rect class={`track ${span.role}`} x={px(x)} y={y} width={px(width)} height="13" rx="3">
        {title}
      </rect>
      {width > 14 && (
        <text class={`track-term on-${span.role}`} x={px(x + 4)} y={y + 10.5}>
          {width > 60 ? `term ${span.term}` : span.term}
        </text>
      )}
    </g>
  );
}

/**
 * Whether another fault of the same member starts during `span`, and would thus overlap its label. If `span`
 * is still ongoing, it extends to `runEnd`.
 */
function isCovered(span: FaultSpan, faults: readonly FaultSpan[], runEnd: number): boolean {
  const last = spanEnd(span.until, runEnd);
  return faults.some(
    (f) => f !== span && f.members[0] === span.members[0] && f.from > span.from && f.from < last,
  );
}

/** The period of a fault, and the timeline layout in which to draw it. */
interface FaultBandProps {
  span: FaultSpan;
  scale: Scale;
  rows: Rows;
  head: number;
  openEnd: number;
  /** Whether to omit the fault's label, because a later fault overlaps it. */
  covered: boolean;
}

/** Draws a box on the timeline row of each affected member for the duration of a fault. */
function FaultBand({ span, scale, rows, head, openEnd, covered }: FaultBandProps) {
  const x = toPixel(scale, span.from);
  const width = Math.max(3, toPixel(scale, spanEnd(span.until, head)) - x);
  const first = span.members[0];
  const room = (text: string) => text.length * 6.4 + 60 < width / 2;
  // To shorten a fault's label, drop the member name (such as "S1"), which the timeline row already shows.
  const bare = span.label.replace(/^S\d+ /, "");
  const label = room(span.label) ? span.label : (bare.split(/[ :]/, 1)[0] ?? "");
  return (
    <g class="fault">
      {span.members.map((member) => (
        <rect
          key={member}
          x={px(x)}
          y={memberRow(rows, member) - 3}
          width={px(Math.max(3, toPixel(scale, spanEnd(span.until, openEnd)) - x))}
          height={rows.memberPitch}
          rx="4"
        >
          <title>{span.label}</title>
        </rect>
      ))}
      {width > 60 && !covered && first !== undefined && (
        <FaultLabel x={x + width} y={memberRow(rows, first)} label={label} />
      )}
    </g>
  );
}

/** Draws a fault's label right-aligned at `x`, the end of the fault, to stay clear of the role labels. */
function FaultLabel({ x, y, label }: { x: number; y: number; label: string }) {
  const width = label.length * 6.4 + 8;
  return (
    <g class="fault-label" transform={`translate(${px(x - width - 4)} ${y})`}>
      <rect width={px(width)} height="13" rx="3" />
      <text x={px(width / 2)} y="10.5">
        {label}
      </text>
    </g>
  );
}
