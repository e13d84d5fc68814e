// The buttons on top of the drawn table, which select and edit by mouse and by keyboard.
import { useLayoutEffect, useRef } from "preact/hooks";
import { type Cell, doomedMeaning, maxEntries, maxTerm, openMeaning, safeMeaning } from "../engine/logtable";
import type { Future, Table } from "../engine/tables";
import type { Box, TableLayout } from "../shared/figure/log-table-layout";
import { nameOf, withoutEntry, withTerm } from "./table";

/** The column of a selection that is a whole member. */
export const nameColumn = -1;

/** What the grid and the tools work on. A selection is a member's name, an entry, or the cell after a log. */
export interface Editing {
  table: Table;
  selection: Cell | undefined;
  /** Selects a cell, in a changed table if that is given. */
  update: (selection: Cell | undefined, table?: Table) => void;
}

/** Returns the nearest cell that can be selected. */
export function nearestCell(table: Table, { member, column }: Cell): Cell {
  const row = Math.max(0, Math.min(member, table.rows.length - 1));
  const lastColumn = Math.min(table.rows[row]?.terms.length ?? 0, maxEntries - 1);
  return { member: row, column: Math.max(nameColumn, Math.min(column, lastColumn)) };
}

/** Deletes the selected entry. After the end of a log, it deletes the last one, as Backspace does in text. */
export function deleteEntry({ table, update }: Editing, { member, column }: Cell): void {
  const length = table.rows[member]?.terms.length ?? 0;
  const target = { member, column: Math.min(column, length - 1) };
  if (target.column >= 0) update(target, withoutEntry(table, target));
}

/** Returns the cell to which a key moves the selection, which may not exist. */
function moveByKey(key: string, { member, column }: Cell): Cell | undefined {
  const right = { member, column: column + 1 };
  const moves: Record<string, Cell> = {
    ArrowLeft: { member, column: column - 1 },
    ArrowRight: right,
    " ": right,
    ",": right,
    ArrowUp: { member: member - 1, column },
    ArrowDown: { member: member + 1, column },
    Home: { member, column: 0 },
    End: { member, column: maxEntries },
    Enter: { member: member + 1, column: 0 },
  };
  return moves[key];
}

const meanings = { safe: safeMeaning, open: openMeaning, doomed: doomedMeaning };

/** A digit that follows sooner makes a term of two digits. A later one corrects the first. */
const maxDigitGapMs = 700;

const isSame = (a: Cell, b: Cell | undefined) => a.member === b?.member && a.column === b.column;

export function Grid(props: { editing: Editing; layout: TableLayout; future: Future | undefined }) {
  const { editing, layout, future } = props;
  const { table, selection } = editing;
  const grid = useRef<HTMLFieldSetElement>(null);
  /** The digits that have just been typed in the selected cell, and when. */
  const typed = useRef({ digits: "", time: 0 });
  /** Set until the focus has followed a change, which may have deleted the focused button. */
  const needsFocus = useRef(false);
  useLayoutEffect(() => {
    if (needsFocus.current) grid.current?.querySelector<HTMLElement>("[tabindex='0']")?.focus();
    needsFocus.current = false;
  });
  const update: Editing["update"] = (cell, changed) => {
    typed.current.digits = "";
    needsFocus.current = cell !== undefined;
    editing.update(cell, changed);
  };

  const type = (digit: string, time: number, cell: Cell) => {
    const joined = typed.current.digits + digit;
    const continues = time - typed.current.time < maxDigitGapMs && Number(joined) <= maxTerm;
    const digits = continues ? joined : digit;
    const target = { ...cell, column: Math.max(0, cell.column) };
    update(target, withTerm(table, target, Number(digits)));
    typed.current = { digits, time };
  };
  const onKeyDown = (event: KeyboardEvent, cell: Cell) => {
    const { key } = event;
    if (event.ctrlKey || event.metaKey || event.altKey) return;

    const move = moveByKey(key, cell);
    if (/^\d$/.test(key)) type(key, event.timeStamp, cell);
    else if (move) update(move);
    else if (key === "Backspace" || key === "Delete") deleteEntry({ ...editing, update }, cell);
    else if (key === "Escape") update(undefined);
    else return;
    event.preventDefault();
  };

  const place = ({ x, y, width, height }: Box) => ({
    left: `${(100 * x) / layout.width}%`,
    top: `${(100 * y) / layout.height}%`,
    width: `${(100 * width) / layout.width}%`,
    height: `${(100 * height) / layout.height}%`,
  });
  const button = (cell: Cell, box: Box, label: string, text = "") => (
    <button
      key={cell.column}
      type="button"
      style={place(box)}
      aria-label={label}
      aria-current={isSame(cell, selection)}
      tabIndex={isSame(cell, selection ?? { member: 0, column: 0 }) ? 0 : -1}
      onClick={() => update(cell)}
      onKeyDown={(event) => onKeyDown(event, cell)}
    >
      {text}
    </button>
  );
  const cellButton = (member: number, column: number) => {
    const term = table.rows[member]?.terms[column];
    const fate = future?.members[member]?.entries[column]?.fate;
    const content = term ? `term ${term}${fate ? `, ${meanings[fate]}` : ""}` : "add an entry";
    const text = term || table.rows[member]?.isHidden ? "" : "+";
    const label = `${nameOf(member)}, index ${column + 1}: ${content}`;
    return button({ member, column }, layout.cellBox(member, column), label, text);
  };

  return (
    <fieldset
      class="grid"
      ref={grid}
      aria-label="Edit the logs. Use the arrow keys to move, and type a number to set a term."
    >
      {table.rows.map(({ terms }, member) => (
        <div key={nameOf(member)}>
          {button({ member, column: nameColumn }, layout.nameBox(member), nameOf(member))}
          {Array.from({ length: Math.min(terms.length + 1, maxEntries) }, (_, column) =>
            cellButton(member, column),
          )}
          {future && (
            <button
              type="button"
              style={place(layout.noteBox(member))}
              aria-label={`The votes for ${nameOf(member)}`}
              tabIndex={-1}
              onClick={() => update({ member, column: nameColumn })}
            />
          )}
        </div>
      ))}
    </fieldset>
  );
}
