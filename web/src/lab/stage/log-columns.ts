import type { Entry } from "../../engine/display";
import { textWidth } from "../../shared/figure/svg-signs";

const minColumns = 4;
const maxColumns = 7;

/** The space between two columns, in pixels. */
const spacing = 5;

/**
 * Divides a table of logs that is `width` pixels wide into as many columns as have room for a term and a whole
 * label. An entry has its short label only if the long one fits no column. A narrow table has "t1" for "term 1".
 */
export function layOutColumns(entries: readonly Entry[], width: number, fontSize: number) {
  const room = width - 3.4 * fontSize - 2 * spacing;
  const isNarrow = width < 40 * fontSize;
  const columnWidth = (label: string, term: number) =>
    textWidth(`${isNarrow ? "t " : "term"}${term}${label}`, fontSize) + spacing + (isNarrow ? 0 : 4);

  const labelOf = (e: Entry) => (columnWidth(e.label, e.term) <= room / minColumns ? e.label : e.shortLabel);
  const widest = Math.max(8 * fontSize, ...entries.map((e) => columnWidth(labelOf(e), e.term)));
  const count = Math.min(maxColumns, Math.max(minColumns, Math.floor(room / widest)));
  return { count, labelOf, isNarrow };
}
