// A table of logs as the Raft paper draws it: all members, all indexes, and a term in each cell.
import type { Fate } from "../../engine/logtable";
import type { Size } from "../size";
import { textWidth } from "./svg-signs";

export interface CellDrawing {
  /** It is undefined in a cell that is only there for `replaced`. */
  term?: number | undefined;
  /**
   * A dim entry is beside the point. A ghost is not in the log yet. Fates must not look like commits, because a safe
   * entry may be uncommitted.
   */
  look?: Fate | "committed" | "uncommitted" | "dim" | "ghost" | undefined;
  ring?: "new" | "picked" | "wrong" | undefined;
  /** The entry that the cell had before. */
  replaced?: { term: number; isLost: boolean } | undefined;
}

/** What stands at the right of a log. */
export type RowNote =
  | { kind: "votes"; voters: number[]; isWinner: boolean }
  | { kind: "ballot"; log: number[]; vote: "yes" | "no" | "wins" }
  | { kind: "remark"; text: string; short: string; tone: "bad" | "accent" | "soft" };

export interface RowDrawing {
  name: string;
  isLeader: boolean;
  /** A column without an entry is undefined. */
  cells: (CellDrawing | undefined)[];
  /** What stands in the row instead of its first cells, and how many columns that takes. */
  filler?: { text: string; columns: number } | undefined;
  note?: RowNote | undefined;
}

export interface LegendItem {
  sign: CellDrawing | "crown";
  text: string;
}

export interface TableDrawing {
  rows: RowDrawing[];
  columns: number;
  /** The index of the first column, if it is not 1. */
  firstIndex?: number;
  /** If it is undefined, no room is kept for notes. */
  notesHeading?: { text: string; short: string } | undefined;
  legend: LegendItem[];
  /** Paragraphs below the legend, for a figure that is saved. */
  caption?: string[] | undefined;
}

export interface Box extends Size {
  x: number;
  y: number;
}

export interface TableLayout extends Size {
  /** A narrow table has short notes. */
  isNarrow: boolean;
  /** The font size of the terms, and that of the headings and the legend. */
  termSize: number;
  smallSize: number;
  headingY: number;
  nameBox(row: number): Box;
  cellBox(row: number, column: number): Box;
  noteBox(row: number): Box;
  /** Each item has the left end of its middle line. */
  legend: (LegendItem & { x: number; y: number })[];
  caption: { text: string; y: number }[];
}

const narrowWidth = 560;

const wide = { name: 62, note: 164, gap: 4, rowGap: 7, minRow: 22, maxRow: 58, minCell: 22, small: 13 };
const narrow = { name: 43, note: 44, gap: 2, rowGap: 4, minRow: 20, maxRow: 30, minCell: 17, small: 12 };

const maxCellWidth = 66;
const headingHeight = 22;
const lineHeight = 24;
/** Rings and overwritten terms stick out of their cells. */
const margin = 3;

export const legendSignSize = 18;
export const captionSize = 15;

const clamp = (value: number, min: number, max: number) => Math.floor(Math.min(max, Math.max(min, value)));

/** Fits a table into `room`, and centres it. The result is larger than that if the cells would be too small to read. */
export function layOutTable(drawing: TableDrawing, room: Size): TableLayout {
  const { rows, columns } = drawing;
  const isNarrow = room.width < narrowWidth;
  const sizes = isNarrow ? narrow : wide;

  const noteWidth = drawing.notesHeading ? sizes.note : 0;
  const fixedWidth = sizes.name + noteWidth + 2 * margin;
  const cellWidth = clamp((room.width - fixedWidth) / columns - sizes.gap, sizes.minCell, maxCellWidth);
  const tableWidth = fixedWidth + columns * (cellWidth + sizes.gap);
  const width = Math.max(room.width, tableWidth);
  const left = Math.floor((width - tableWidth) / 2) + margin;

  const legendLines = wrapLegend(drawing.legend, room.width, sizes.small);
  const captionLines = (drawing.caption ?? []).flatMap((text) => wrapText(text, width - 2 * lineHeight));
  const belowHeight = (legendLines.length + captionLines.length) * lineHeight;
  const roomPerRow = (room.height - headingHeight - belowHeight) / rows.length - sizes.rowGap;
  const rowHeight = clamp(roomPerRow, sizes.minRow, Math.min(sizes.maxRow, cellWidth * 1.6));

  const rowTop = (row: number) => headingHeight + row * (rowHeight + sizes.rowGap);
  const columnLeft = (column: number) => left + sizes.name + column * (cellWidth + sizes.gap);
  const lineMiddle = (line: number) => rowTop(rows.length) + (line + 0.5) * lineHeight;
  return {
    width,
    height: rowTop(rows.length) + belowHeight,
    isNarrow,
    termSize: Math.min(21, cellWidth * 0.62, rowHeight * 0.56),
    smallSize: sizes.small,
    headingY: headingHeight / 2 - 2,
    nameBox: (row) => ({ x: left, y: rowTop(row), width: sizes.name - sizes.gap, height: rowHeight }),
    cellBox: (row, column) => ({
      x: columnLeft(column),
      y: rowTop(row),
      width: cellWidth,
      height: rowHeight,
    }),
    noteBox: (row) => ({ x: columnLeft(columns), y: rowTop(row), width: noteWidth, height: rowHeight }),
    legend: legendLines.flatMap((line, i) => line.map((item) => ({ ...item, y: lineMiddle(i) }))),
    caption: captionLines.map((text, i) => ({ text, y: lineMiddle(legendLines.length + i) })),
  };
}

/** Breaks a legend into centred lines. */
function wrapLegend(items: LegendItem[], width: number, fontSize: number): (LegendItem & { x: number })[][] {
  const widthOf = (item: LegendItem) => legendSignSize + 16 + textWidth(item.text, fontSize);
  const totalWidth = (line: LegendItem[]) => line.reduce((sum, item) => sum + widthOf(item), 0);

  const lines: LegendItem[][] = [];
  for (const item of items) {
    const last = lines.at(-1);
    if (last && totalWidth([...last, item]) <= width) last.push(item);
    else lines.push([item]);
  }
  return lines.map((line) => {
    const left = Math.max(margin, (width - totalWidth(line)) / 2);
    return line.map((item, i) => ({ ...item, x: left + totalWidth(line.slice(0, i)) }));
  });
}

function wrapText(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && textWidth(longer, captionSize) <= width) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** Returns the drawing without anything that answers a question, so that it can be set as one. */
export function withoutAnswers(drawing: TableDrawing): TableDrawing {
  const plain = (cell: CellDrawing | undefined) =>
    cell?.look === "ghost" ? undefined : { term: cell?.term };
  return {
    ...drawing,
    rows: drawing.rows.map((row) => ({ ...row, cells: row.cells.map(plain), note: undefined })),
    notesHeading: undefined,
    legend: drawing.legend.filter((item) => item.sign === "crown"),
    caption: undefined,
  };
}
