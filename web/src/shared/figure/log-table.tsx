// Draws a table of logs. It uses only plain shapes and colours, so that other programs can open the saved SVG.
import type { ComponentChildren, Ref } from "preact";
import { useMemo, useRef } from "preact/hooks";
import { useSize } from "../size";
import { termClass } from "../term";
import {
  type Box,
  type CellDrawing,
  captionSize,
  type LegendItem,
  layOutTable,
  legendSignSize,
  type RowDrawing,
  type RowNote,
  type TableDrawing,
  type TableLayout,
} from "./log-table-layout";
import { Label } from "./svg-signs";
import { IconAt } from "./targets";

interface FittedProps {
  drawing: TableDrawing;
  /** Returns what lies on top of the table, such as buttons. Percentages in it refer to the layout's size. */
  overlay?: ((layout: TableLayout) => ComponentChildren) | undefined;
  /** Set if the table decides the height of its element. Otherwise it fits into that element. */
  isHeightFree?: boolean;
}

/** A table that fills its element. */
export function FittedLogTable({ drawing, overlay, isHeightFree = false }: FittedProps) {
  const element = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(element, { width: 750, height: 440 });
  // On a large screen the page's font grows, and so must the table.
  const zoom = useMemo(
    () => Number.parseFloat(getComputedStyle(document.documentElement).fontSize) / 16,
    [width, height],
  );

  const room = { width: width / zoom, height: isHeightFree ? Number.POSITIVE_INFINITY : height / zoom };
  const layout = layOutTable(drawing, room);
  const scrolls = layout.width > room.width || layout.height > room.height;
  return (
    <div class="log-table-room" ref={element} tabIndex={scrolls && !overlay ? 0 : undefined}>
      <div style={{ width: layout.width * zoom }}>
        <LogTable drawing={drawing} layout={layout} />
        {overlay?.(layout)}
      </div>
    </div>
  );
}

interface Props {
  drawing: TableDrawing;
  layout: TableLayout;
  /** The empty space on each side. */
  margin?: number;
  svgRef?: Ref<SVGSVGElement>;
}

export function LogTable({ drawing, layout, margin = 0, svgRef = null }: Props) {
  return (
    <svg
      class="log-table"
      ref={svgRef}
      viewBox={`0 0 ${layout.width + 2 * margin} ${layout.height + 2 * margin}`}
      role="img"
      aria-label={`Raft logs, showing the term of each entry. ${drawing.rows.map(describeRow).join(" ")}`}
    >
      <g transform={`translate(${margin} ${margin})`}>
        <Headings drawing={drawing} layout={layout} />
        {drawing.rows.map((row, i) => (
          <Row key={row.name} row={row} number={i} members={drawing.rows.length} layout={layout} />
        ))}
        <Legend layout={layout} />
        {layout.caption.map(({ text, y }) => (
          <Label key={y} x={layout.width / 2} y={y} size={captionSize} anchor="middle">
            {text}
          </Label>
        ))}
      </g>
    </svg>
  );
}

function describeRow({ name, isLeader, cells, filler }: RowDrawing): string {
  const terms = cells.flatMap((cell) => (cell?.term && cell.look !== "ghost" ? [cell.term] : []));
  return `${name}${isLeader ? ", the leader" : ""}: ${[filler?.text, ...terms].join(" ").trim() || "empty"}.`;
}

const middleOf = ({ x, y, width, height }: Box) => ({ x: x + width / 2, y: y + height / 2 });

/** Keeps a name clear of the ring that selects it. */
const nameIndent = 4;

/** The distance between a note and the last column. */
const noteIndent = (layout: TableLayout) => (layout.isNarrow ? 5 : 12);

function Headings({ drawing, layout }: { drawing: TableDrawing; layout: TableLayout }) {
  const { columns, firstIndex = 1, notesHeading } = drawing;
  const { headingY: y, smallSize: size } = layout;
  // Long indexes would touch each other.
  const step = String(firstIndex + columns).length * size * 0.62 > layout.cellBox(0, 0).width + 2 ? 2 : 1;
  const labelled = Array.from({ length: Math.ceil(columns / step) }, (_, i) => i * step);
  return (
    <g class="soft">
      <Label x={layout.nameBox(0).x + nameIndent} y={y} size={size}>
        index
      </Label>
      {labelled.map((column) => (
        <Label key={column} x={middleOf(layout.cellBox(0, column)).x} y={y} size={size} anchor="middle">
          {firstIndex + column}
        </Label>
      ))}
      <Label x={layout.noteBox(0).x + noteIndent(layout)} y={y} size={size}>
        {layout.isNarrow ? notesHeading?.short : notesHeading?.text}
      </Label>
    </g>
  );
}

function Row(props: { row: RowDrawing; number: number; members: number; layout: TableLayout }) {
  const { row, number, members, layout } = props;
  const nameBox = layout.nameBox(number);
  const nameSize = layout.isNarrow ? 14 : 16;
  const { y } = middleOf(nameBox);
  const nameX = nameBox.x + nameIndent;
  return (
    <g>
      <Label x={nameX} y={y} size={nameSize} class="strong">
        {row.name}
      </Label>
      {row.isLeader && <Crown x={nameX + nameSize * (0.65 * row.name.length + 0.7)} y={y} size={nameSize} />}
      {row.filler && <Filler {...row.filler} row={number} layout={layout} />}
      {row.cells.map(
        (cell, i) =>
          cell && <Cell key={i} cell={cell} box={layout.cellBox(number, i)} size={layout.termSize} />,
      )}
      {row.note && (
        <Note note={row.note} x={layout.noteBox(number).x + noteIndent(layout)} {...{ y, members, layout }} />
      )}
    </g>
  );
}

function Crown({ x, y, size }: { x: number; y: number; size: number }) {
  return (
    <g class="crown">
      <IconAt name="ask" at={{ x, y }} size={size} />
    </g>
  );
}

function Filler(props: { text: string; columns: number; row: number; layout: TableLayout }) {
  const { text, columns, row, layout } = props;
  const first = layout.cellBox(row, 0);
  const box = { ...first, width: layout.cellBox(row, columns - 1).x + first.width - first.x };
  return (
    <g class="filler soft">
      <rect {...box} rx={6} />
      <Label {...middleOf(box)} size={layout.smallSize} anchor="middle">
        {box.width > text.length * layout.smallSize * 0.55 ? text : "…"}
      </Label>
    </g>
  );
}

/** `size` is the font size of the term. Without it, the term is not written. */
function Cell({ cell, box, size }: { cell: CellDrawing; box: Box; size?: number }) {
  const { term, look = "", ring, replaced } = cell;
  const shape = { ...box, rx: Math.min(6, box.width / 5) };
  return (
    <g class={`cell ${termClass(term ?? 0)} ${look}`}>
      {term !== undefined && (
        <>
          {look === "doomed" ? <path class="hatching" d={hatching(box)} /> : <rect class="body" {...shape} />}
          {look === "safe" && <rect class="underline" {...underlineOf(box)} rx={1.5} />}
          <rect class={`edge ${ring ?? ""}`} {...shape} />
          {size !== undefined && (
            <Label {...middleOf(box)} size={term > 9 ? size * 0.9 : size} anchor="middle">
              {term}
            </Label>
          )}
        </>
      )}
      {replaced && term === undefined && <rect class="emptied" {...shape} />}
      {replaced && <Replaced {...replaced} box={cornerOf(box)} />}
    </g>
  );
}

/** Returns diagonal lines that fill a box. An SVG pattern would not survive the export, which drops all IDs. */
function hatching(box: Box): string {
  const inset = 2;
  const spacing = 8;
  const width = box.width - 2 * inset;
  const height = box.height - 2 * inset;

  let path = "";
  // Each line consists of the points whose distances from the top and from the left add up to `sum`.
  for (let sum = spacing; sum < width + height; sum += spacing) {
    const left = Math.max(0, sum - height);
    const length = Math.min(width, sum) - left;
    path += `M${box.x + inset + left} ${box.y + inset + sum - left}l${length} ${-length}`;
  }
  return path;
}

/** Returns a bar below the term of a cell. */
function underlineOf({ x, y, width, height }: Box): Box {
  const thickness = height < 30 ? 2 : 3;
  return { x: x + width / 4, y: y + height * 0.88 - thickness, width: width / 2, height: thickness };
}

/** Returns a square on the top right corner of a cell. */
function cornerOf(cell: Box): Box {
  const side = Math.min(19, cell.width * 0.55, cell.height * 0.48);
  return { x: cell.x + cell.width - side + 2, y: cell.y - side / 4, width: side, height: side };
}

/** The term that a cell had before. */
function Replaced({ term, isLost, box }: { term: number; isLost: boolean; box: Box }) {
  return (
    <g class={isLost ? "replaced lost" : "replaced"}>
      <rect {...box} rx={4} />
      <Label {...middleOf(box)} size={box.width * 0.68} anchor="middle">
        {term}
      </Label>
    </g>
  );
}

interface NoteProps<Kind = RowNote["kind"]> {
  note: RowNote & { kind: Kind };
  x: number;
  y: number;
  members: number;
  layout: TableLayout;
}

function Note(props: NoteProps) {
  const { note, x, y, layout } = props;
  switch (note.kind) {
    case "votes":
      return <Votes {...props} note={note} />;
    case "ballot":
      return <Ballot {...props} note={note} />;
    case "remark":
      return (
        <Label x={x} y={y} size={layout.smallSize + 1} class={`strong ${note.tone}`}>
          {layout.isNarrow ? note.short : note.text}
        </Label>
      );
  }
}

/** A circle for each member, with its number if it can vote for this one. */
function Votes({ note: { voters, isWinner }, x, y, members, layout }: NoteProps<"votes">) {
  if (layout.isNarrow) {
    return (
      <Label x={x} y={y} size={13} class={isWinner ? "strong good" : "soft"}>
        {`${voters.length}/${members}`}
      </Label>
    );
  }

  const radius = 9.5;
  return (
    <g class={isWinner ? "votes winner" : "votes"}>
      {Array.from({ length: members }, (_, voter) => {
        const centre = x + radius + voter * (2 * radius + 2);
        const canVote = voters.includes(voter);
        return (
          <g key={voter} class={canVote ? "yes" : undefined}>
            <circle cx={centre} cy={y} r={radius} />
            <Label x={centre} y={y} size={11} anchor="middle">
              {canVote ? voter + 1 : undefined}
            </Label>
          </g>
        );
      })}
    </g>
  );
}

const ballotSigns = {
  yes: { icon: "keep", tone: "good" },
  no: { icon: "no", tone: "bad" },
  wins: { icon: "ask", tone: "crown" },
} as const;

/** The end of a member's log at an election, and its vote. */
function Ballot({ note: { log, vote }, x, y, layout }: NoteProps<"ballot">) {
  const { icon, tone } = ballotSigns[vote];
  const lastEntry = { x: layout.isNarrow ? x : x + 34, y: y - 10, width: 21, height: 20 };
  const signX = layout.isNarrow ? x + 31 : x + 78;
  return (
    <g>
      {!layout.isNarrow && (
        <>
          <Label x={log.length > 0 ? x + 30 : x + 55} y={y} size={14} anchor="end" class="soft">
            {log.length > 0 ? `#${log.length}` : "empty"}
          </Label>
          <Label x={signX + 13} y={y} size={14} class={`strong ${tone}`}>
            {vote}
          </Label>
        </>
      )}
      <Cell cell={{ term: log.at(-1) }} box={lastEntry} size={13} />
      <g class={tone}>
        <IconAt name={icon} at={{ x: signX, y }} size={14} />
      </g>
    </g>
  );
}

function Legend({ layout }: { layout: TableLayout }) {
  const side = legendSignSize;
  return (
    <g>
      {layout.legend.map(({ sign, text, x, y }) => (
        <g key={text}>
          <LegendSign sign={sign} box={{ x, y: y - side / 2, width: side, height: side }} />
          <Label x={x + side + 6} y={y} size={layout.smallSize} class="soft">
            {text}
          </Label>
        </g>
      ))}
    </g>
  );
}

function LegendSign({ sign, box }: { sign: LegendItem["sign"]; box: Box }) {
  if (sign === "crown") return <Crown {...middleOf(box)} size={16} />;
  return sign.replaced ? <Replaced {...sign.replaced} box={box} /> : <Cell cell={sign} box={box} />;
}
