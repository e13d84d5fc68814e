import { useRef, useState } from "preact/hooks";
import type { KeyVersions, Marker, Revisions, Tone, Version } from "../../engine/figure";
import type { Lane } from "../../engine/types";
import { useSize } from "../size";
import { keyLabels } from "./key-labels";
import { RevisionPill, toneClass } from "./signs";
import { Cross, fittingLabel, Label, measure, Pill, pillWidth, shorten, textWidth } from "./svg-signs";

/** The columns of the figure in pixels. If not all revisions fit, the oldest are cut off. */
interface Grid {
  width: number;
  size: number;
  first: number;
  current: number;
  /** Returns the left edge of a revision's column. */
  x(revision: number): number;
  rowHeight: number;
}

interface Props {
  revisions: Revisions;
  /** The width to lay out for, instead of the measured one. The drawing is then scaled to fit its box. */
  width?: number;
  /** If set, each revision's column is a button that calls it. */
  onPick?: ((revision: number) => void) | undefined;
  /** Lets the user point at a version to see its fields. A revision is then picked by its pill. */
  detailed?: boolean;
  /** The height to fit into. The rows get lower, and then only those of the keys that have changed last remain. */
  maxHeight?: number;
  /** The number of existing keys that `revisions` lacks. If it is set, the figure says how many are not shown. */
  moreKeys?: number;
  /** Adds a lane for each, and columns with each key's present fields. */
  lanes?: Lane[] | undefined;
}

/** Returns the width of each column for a key's create revision, mod revision and version, given the font size. */
const fieldWidth = (size: number) => (size < 16 ? 40 : 64);
/** A row has to be high enough for a finger: 24 pixels. */
const minPitch = 25;

/** Each key's values by revision. It takes the width of its parent, and the height that its keys need. */
export function RevisionsFigure(props: Props) {
  const { revisions, onPick, detailed = false, maxHeight = Number.POSITIVE_INFINITY, lanes = [] } = props;
  const ref = useRef<HTMLDivElement>(null);
  const measured = useSize(ref, { width: 800, height: 0 });
  const wholeWidth = props.width ?? measured.width;
  const { current, compacted = 0, markers = [] } = revisions;
  const narrow = wholeWidth < (detailed ? 480 : 600);
  const size = narrow ? 13 : 16;
  const hasFields = props.lanes !== undefined;
  const width = wholeWidth - (hasFields ? fields.length * fieldWidth(size) : 0);
  const names = (revisions.keys ?? []).map((k) => measure(k.key, size + 1));
  const left = Math.min(Math.max(textWidth("revision", size - 1), ...names), width * 0.3) + 8;
  // Spare columns keep the first steps of a run from rescaling the figure.
  const minColumns = hasFields ? (narrow ? 3 : 6) : narrow ? 6 : 8;
  const columns = Math.min(
    Math.max(current - revisions.first + 1, props.width ? 1 : minColumns),
    Math.max(
      1,
      Math.floor((width - left) / Math.max(detailed && !narrow ? 56 : 34, pillWidth(current, size))),
    ),
  );
  const first = Math.max(revisions.first, current - columns + 1);
  const x = (revision: number) => left + ((Math.max(revision, first) - first) * (width - left)) / columns;
  const allKeys = (revisions.keys ?? []).filter(({ versions = [] }) => {
    const last = versions.at(-1);
    return !(last?.deleted && last.revision < first);
  });

  const roomy = detailed && !narrow && allKeys.length <= 4;
  const top = narrow ? 32 : roomy ? 46 : 38;
  const laneHeight = size * 2.5;
  const roomForKeys = maxHeight - top - lanes.length * laneHeight - (size + 4) * (compacted > 0 ? 2 : 1);
  const keys = lastChanged(allKeys, Math.max(1, Math.floor(roomForKeys / minPitch)));
  const keyNames = keyLabels(
    keys.map(({ key }) => key),
    size + 1,
    left - 8,
  );
  const hidden = (props.moreKeys ?? 0) + allKeys.length - keys.length;

  const usualHeight = narrow ? 28 : roomy ? 40 : 36;
  const usualPitch = usualHeight + (roomy ? 18 : narrow || detailed ? 8 : 12);
  const pitch = Math.max(minPitch, Math.min(usualPitch, roomForKeys / keys.length));
  const grid = { width, size, first, current, x, rowHeight: Math.min(usualHeight, pitch - 4) };
  const lanesTop = top + keys.length * pitch;
  const footer = lanesTop + lanes.length * laneHeight + (roomy ? 2 : 6);
  const line = size + 4;
  const labels = placeLabels(revisions, grid, detailed);
  if (hidden > 0) {
    const text = `${hidden} more ${hidden === 1 ? "key" : "keys"}`;
    const line = labels.some((l) => l.from < measure(text, size))
      ? Math.max(...labels.map((l) => l.line)) + 1
      : 0;
    labels.push({ text, from: 0, to: 0, anchor: "start", line, tone: "muted" });
  }
  // On a bug's page, each marker reserves a line, so that the figure keeps its height as they move.
  const height = footer + line * (detailed ? Math.max(0, ...labels.map((l) => l.line + 1)) : labels.length);
  const shadeHeight = detailed ? height - 6 : footer - 10;
  const shown = Array.from({ length: current - first + 1 }, (_, i) => first + i);
  return (
    <div class="k-drawing" ref={ref}>
      <svg
        role="img"
        aria-label={describe(revisions, lanes)}
        height={height}
        viewBox={`0 0 ${wholeWidth} ${height}`}
      >
        {compacted >= first && (
          <>
            <rect
              class="k-compacted"
              x={left - 4}
              width={x(compacted) - left + 2}
              height={shadeHeight}
              rx="5"
            />
            <path
              class="k-cross"
              d={`M${x(compacted) - 2} 0V${lanes.length > 0 ? lanesTop - 8 : shadeHeight}`}
            />
          </>
        )}
        <Label x={0} y={15} size={size - 1} class="k-muted">
          revision
        </Label>
        {shown.map((revision) =>
          revision < compacted ? (
            <Label key={revision} x={x(revision) + 10} y={15} size={size} class="k-muted">
              {revision}
            </Label>
          ) : (
            <Pill
              key={revision}
              x={x(revision) + 2}
              y={15}
              size={size - 1}
              revision={revision}
              tone={markers.find((m) => m.revision === revision && m.tone === "stale")?.tone}
            />
          ),
        )}
        {keys.map((key, row) => (
          <KeyRow key={key.key} versions={key} name={keyNames[row]} y={top + row * pitch} grid={grid} />
        ))}
        {hasFields && <Fields keys={keys} grid={grid} top={top} pitch={pitch} />}
        {lanes.map((lane, i) => (
          <ClientLane
            key={i}
            lane={lane}
            y={lanesTop + i * laneHeight + size * 0.6}
            grid={grid}
            right={wholeWidth}
          />
        ))}
        {labels.map((label, i) => (
          <Label
            key={i}
            x={label.anchor === "start" ? label.from : label.to}
            y={footer + label.line * line}
            size={size - 1}
            anchor={label.anchor}
            class={toneClass(label.tone)}
          >
            {label.text}
          </Label>
        ))}
      </svg>
      {/* The content security policy forbids style attributes in a prerendered page. */}
      {onPick &&
        !import.meta.env.SSR &&
        shown.map((revision) => (
          <button
            key={revision}
            type="button"
            class="k-column"
            aria-label={`Read at revision ${revision}`}
            style={{
              left: `${x(revision) - 2}px`,
              width: `${x(revision + 1) - x(revision) + 2}px`,
              height: `${top - 2}px`,
            }}
            onClick={() => onPick(revision)}
          />
        ))}
      {detailed &&
        keys.map((key, row) => <RowDetails key={key.key} versions={key} y={top + row * pitch} grid={grid} />)}
    </div>
  );
}

/** Returns the keys that have changed last, in their own order. */
function lastChanged(keys: KeyVersions[], count: number): KeyVersions[] {
  const modRevision = (key: KeyVersions) => key.versions?.at(-1)?.revision ?? 0;
  const chosen = keys.toSorted((a, b) => modRevision(b) - modRevision(a)).slice(0, count);
  return keys.filter((key) => chosen.includes(key));
}

/** The columns beside the figure, each with its heading and its number. */
const fields: [string, (version: Version) => number | undefined][] = [
  ["create", (version) => version.create],
  ["mod", (version) => version.revision],
  ["version", (version) => version.count],
];

function Fields({ keys, grid, top, pitch }: { keys: KeyVersions[]; grid: Grid; top: number; pitch: number }) {
  return fields.map(([heading, numberOf], column) => {
    const x = grid.width + (column + 0.5) * fieldWidth(grid.size);
    return (
      <g key={heading}>
        <Label x={x} y={15} size={grid.size - 2} anchor="middle" class="k-muted">
          {heading}
        </Label>
        {keys.map(({ key, versions = [] }, row) => {
          const last = versions.at(-1);
          return (
            <Label
              key={key}
              x={x}
              y={top + row * pitch + grid.rowHeight / 2}
              size={grid.size - 1}
              anchor="middle"
            >
              {last && !last.deleted ? numberOf(last) : "–"}
            </Label>
          );
        })}
      </g>
    );
  });
}

/** A client's last read as a dot, or its watch as an arrow, with a ring for each change that is still to come. */
function ClientLane({ lane, y, grid, right }: { lane: Lane; y: number; grid: Grid; right: number }) {
  const { client, text, revision, isWatch, hasFailed, pending = [] } = lane;
  const { size, x } = grid;
  const at = Math.min(x(revision), x(grid.current + 1), grid.width - 8);
  const textLeft = Math.min(isWatch ? at : at + 26, right - measure(text, size - 3));
  const isBeside = !isWatch && textLeft > at + 20;
  return (
    <g class={hasFailed ? "k-lane k-failed" : "k-lane"}>
      <Label x={0} y={y} size={size} class="k-name">
        {shorten(client, size, x(grid.first) - 8)}
      </Label>
      {isWatch && (
        <>
          <path class="k-dotted" d={`M${at} ${y}H${x(grid.current + 1)}`} />
          <path class="k-shaft" d={`M${Math.max(x(grid.first), at - 28)} ${y}H${at}`} />
          <path class="k-head" d={`M${at - 6} ${y - 6}l10 6l-10 6z`} />
        </>
      )}
      {pending
        .filter((change) => change >= grid.first)
        .map((change) => (
          <circle key={change} class="k-box" cx={x(change) + 14} cy={y} r="5" />
        ))}
      {hasFailed && <Cross x={at + 9} y={y} size={10} />}
      {!isWatch && !hasFailed && <circle class="k-head" cx={at + 14} cy={y} r="5" />}
      <Label x={Math.max(0, textLeft)} y={isBeside ? y : y + size + 1} size={size - 2}>
        {text}
      </Label>
    </g>
  );
}

/** A marker's label, which lies between `from` and `to`. */
interface PlacedLabel extends Pick<Marker, "tone"> {
  text: string;
  from: number;
  to: number;
  anchor: "start" | "end";
  line: number;
}

/** Returns the labels below the keys. Each is on the first line that has room for it. */
function placeLabels(
  { markers = [], compacted }: Revisions,
  { x, size, first, width }: Grid,
  detailed: boolean,
) {
  const placed: PlacedLabel[] = [];
  const length = (text: string) => measure(text, size - 2);
  const place = (text: string, at: number, anchor: "start" | "end", tone?: Tone) => {
    const from = anchor === "start" ? at : at - length(text);
    const to = from + length(text);
    let line = 0;
    while (placed.some((other) => other.line === line && other.from < to + 4 && from < other.to + 4)) line++;
    placed.push({ text, from, to, anchor, line, ...(tone && { tone }) });
  };
  const point = ({ revision, label, tone }: Marker) => {
    const at = x(revision) + 2;
    const text = revision < first ? `← ${label}` : detailed ? label : `↑ ${label}`;
    if (at + length(text) <= width) place(text, at, "start", tone);
    else if (detailed) place(text, width, "end", tone);
    else place(`${label} ↑`, at + size, "end", tone);
  };
  markers.forEach(point);
  if (!compacted) return placed;
  const label = `compacted at ${compacted}`;
  const edge = x(compacted) - 8;
  if (detailed && compacted > first && length(label) <= edge) {
    place(label, edge, "end");
    const consequence = [`can’t read revisions below ${compacted}`, "older reads fail"];
    place(
      consequence.find((text) => length(text) <= edge - x(first)) ?? "older reads fail",
      edge,
      "end",
      "muted",
    );
  } else {
    point({ revision: compacted, label });
  }
  return placed;
}

/** Returns the versions of a key that are at least partly visible, each with the revision that ends it. */
function visibleVersions({ versions = [] }: KeyVersions, grid: Grid) {
  return versions
    .map((version, i) => ({ version, until: versions[i + 1]?.revision ?? grid.current + 1 }))
    .filter(({ until }) => until > grid.first);
}

/** The width of .k-details, with some room for a larger font. */
const detailsWidth = 220;

interface RowProps {
  versions: KeyVersions;
  y: number;
  grid: Grid;
}

function KeyRow({ versions, name, y, grid }: RowProps & { name: string | undefined }) {
  return (
    <g>
      <Label x={0} y={y + grid.rowHeight / 2} size={grid.size + 1} class="k-name">
        {name}
      </Label>
      {visibleVersions(versions, grid).map(({ version, until }, i) => (
        <VersionShape key={i} version={version} until={until} y={y} grid={grid} />
      ))}
    </g>
  );
}

/**
 * Covers a key's versions with buttons that show their fields. The row is one tab stop, and the arrow keys
 * move within it.
 */
function RowDetails({ versions, y, grid }: RowProps) {
  const [dismissed, setDismissed] = useState(false);
  const bars = visibleVersions(versions, grid).filter(({ version }) => version.create);
  const onKeyDown = ({ key, currentTarget }: KeyboardEvent & { currentTarget: HTMLElement }) => {
    const { previousElementSibling: previous, nextElementSibling: next } = currentTarget;
    const target = key === "ArrowLeft" ? previous : key === "ArrowRight" ? next : null;
    if (target instanceof HTMLElement) target.focus();
    setDismissed(key === "Escape");
  };
  return (
    <div class={dismissed ? "" : "k-pointable"}>
      {bars.map(({ version, until }, i) => (
        <button
          key={version.revision}
          type="button"
          class="k-target"
          tabIndex={i === bars.length - 1 ? 0 : -1}
          style={{
            top: `${y}px`,
            height: `${Math.max(grid.rowHeight, minPitch - 1)}px`,
            left: `${grid.x(version.revision) + 2}px`,
            width: `${grid.x(until) - grid.x(version.revision) - 5}px`,
          }}
          onKeyDown={onKeyDown}
          onBlur={() => setDismissed(false)}
        >
          <span class={`k-details ${grid.x(version.revision) + detailsWidth > grid.width ? "k-right" : ""}`}>
            <b>
              {versions.key} = {version.value}
            </b>
            <span>
              create revision <RevisionPill revision={version.create ?? 0} />
            </span>{" "}
            <span>
              mod revision <RevisionPill revision={version.revision} />
            </span>{" "}
            <span>
              version <b>{version.count}</b>
            </span>{" "}
            <span>
              lease <b>{version.leaseId ?? "none"}</b>
            </span>
          </span>
        </button>
      ))}
    </div>
  );
}

function VersionShape({
  version,
  until,
  y,
  grid,
}: {
  version: Version;
  until: number;
  y: number;
  grid: Grid;
}) {
  const { size, rowHeight } = grid;
  const from = grid.x(version.revision) + 2;
  const width = grid.x(until) - from - 3;
  const middle = y + rowHeight / 2;
  if (version.deleted) {
    if (version.discarded || version.revision < grid.first) return null;
    return (
      <g>
        <Cross x={from + 7} y={middle} size={11} />
        <Label x={from + 26} y={middle} size={size - 1} class="k-muted">
          {fittingLabel(["tombstone", "deleted"], size - 1, width - 22)}
        </Label>
      </g>
    );
  }
  const state = version.discarded ? "k-discarded" : until > grid.current ? "k-live" : "k-replaced";
  const value = version.value ?? "";
  const { lease } = version;
  let timeLeft = lease && width > size * 5 ? `${lease.remaining} s` : "";
  if (lease && width > size * 16) timeLeft = `lease: ${lease.remaining} of ${lease.ttl} s left`;
  const room = width - size * 0.4 - (timeLeft ? textWidth(timeLeft, size - 2) + size * 0.6 : 0);
  return (
    <g class={`k-bar ${state} ${toneClass(version.tone)}`}>
      <rect class="k-box" x={from} y={y} width={width} height={rowHeight} rx="5" />
      <Label x={from + size * 0.4} y={middle} size={size}>
        {version.discarded ? fittingLabel(["discarded", "gone"], size, room) : shorten(value, size, room)}
      </Label>
      {lease && (
        <>
          <path
            class="k-time-left"
            d={`M${from + 4} ${y + rowHeight - 4}h${(width - 8) * Math.min(1, lease.remaining / lease.ttl)}`}
          />
          <Label x={from + width - size * 0.4} y={middle} size={size - 2} anchor="end" class="k-muted">
            {timeLeft}
          </Label>
        </>
      )}
    </g>
  );
}

/** Describes the figure for screen readers. */
function describe({ keys = [], markers = [], compacted }: Revisions, lanes: Lane[]): string {
  const version = (v: Version) => `${v.deleted ? "deleted" : v.value} at revision ${v.revision}`;
  return [
    "Keys by revision",
    ...keys.map(({ key, versions = [] }) => {
      const kept = versions.filter((v) => !v.discarded).map(version);
      return `${key}: ${kept.join(", ") || "discarded"}`;
    }),
    ...markers.map((marker) => `Revision ${marker.revision}: ${marker.label}`),
    ...lanes.map((lane) => `${lane.client}: ${lane.text}`),
    ...(compacted ? [`Compacted at revision ${compacted}`] : []),
  ].join(". ");
}
