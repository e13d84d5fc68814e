// The controls below the table, with which a mouse or a finger edits the selection.
import { useState } from "preact/hooks";
import { type Cell, maxTerm } from "../engine/logtable";
import type { Row } from "../engine/tables";
import { Icon } from "../shared/figure/targets";
import { termClass } from "../shared/term";
import { deleteEntry, type Editing, nameColumn } from "./grid";
import { lastTermOf, nameOf, withRow, withTerm } from "./table";

export function Tools({ editing }: { editing: Editing }) {
  const { selection } = editing;
  if (!selection) return <p class="tools soft">Click a cell or a name to change it.</p>;
  if (selection.column === nameColumn) return <MemberTools editing={editing} member={selection.member} />;
  return <TermTools editing={editing} cell={selection} />;
}

/** The number of terms that are offered at once. It divides maxTerm. */
const termsPerPage = 9;

function TermTools({ editing, cell }: { editing: Editing; cell: Cell }) {
  const { table, update } = editing;
  const [first, setFirst] = useState(1);
  const isAppending = cell.column === table.rows[cell.member]?.terms.length;
  // After appending, the selection moves on, so that a log can be entered with one click for each entry.
  const choose = (term: number) =>
    update(isAppending ? { ...cell, column: cell.column + 1 } : cell, withTerm(table, cell, term));

  const pageButton = (label: string, text: string, to: number) => (
    <button type="button" aria-label={label} disabled={to < 1 || to > maxTerm} onClick={() => setFirst(to)}>
      {text}
    </button>
  );
  return (
    <fieldset class="tools terms" aria-label="Set the term">
      <span class="soft wide">{isAppending ? "Add term" : "Set term"}</span>
      {first > 1 && pageButton("Lower terms", "‹", first - termsPerPage)}
      {Array.from({ length: termsPerPage }, (_, i) => (
        <button
          key={i}
          type="button"
          class={`term ${termClass(first + i)}`}
          onClick={() => choose(first + i)}
        >
          {first + i}
        </button>
      ))}
      {pageButton("Higher terms", "›", first + termsPerPage)}
      <button type="button" aria-label="Delete" onClick={() => deleteEntry(editing, cell)}>
        <Icon name="no" /> <span class="wide">Delete</span>
      </button>
    </fieldset>
  );
}

function MemberTools({
  editing: { table, selection, update },
  member,
}: {
  editing: Editing;
  member: number;
}) {
  const { isHidden = false, leadsTerm = 0 } = table.rows[member] ?? {};
  const above = table.rows[member - 1];
  const change = (row: Partial<Row>) => update(selection, withRow(table, member, row));
  const lowestTerm = Math.max(1, lastTermOf(table));
  // A leader has all entries of its term, so any other member probably leads the next one.
  const entriesOfLastTerm = table.rows.map((row) => row.terms.filter((term) => term === lowestTerm).length);
  const likelyTerm =
    entriesOfLastTerm[member] === Math.max(...entriesOfLastTerm) ? lowestTerm : lowestTerm + 1;

  const termButton = (label: string, text: string, term: number) => (
    <button
      type="button"
      aria-label={label}
      disabled={term < lowestTerm || term > maxTerm}
      onClick={() => change({ leadsTerm: term })}
    >
      {text}
    </button>
  );
  return (
    <fieldset class="tools" aria-label={`Change ${nameOf(member)}`}>
      <button
        type="button"
        aria-pressed={leadsTerm > 0}
        disabled={isHidden}
        title="Mark this member as the most recent leader"
        onClick={() => change({ leadsTerm: leadsTerm ? 0 : Math.min(likelyTerm, maxTerm) })}
      >
        <Icon name="ask" /> {leadsTerm ? `Term ${leadsTerm}` : "Leader"}
      </button>
      {leadsTerm > 0 && termButton("Lead an earlier term", "−", leadsTerm - 1)}
      {leadsTerm > 0 && termButton("Lead a later term", "+", leadsTerm + 1)}
      {above && (
        <button
          type="button"
          onClick={() => change({ terms: above.terms, isHidden: above.isHidden ?? false })}
        >
          Copy {nameOf(member - 1)}’s log
        </button>
      )}
      <button type="button" onClick={() => change({ terms: [], isHidden: false })}>
        Clear
      </button>
      <button
        type="button"
        aria-pressed={isHidden}
        title="This log could contain anything"
        onClick={() => change({ terms: [], isHidden: !isHidden })}
      >
        Not shown
      </button>
    </fieldset>
  );
}
