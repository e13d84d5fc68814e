// Turns the engine's answers into drawings of the table.
import {
  assumptions,
  type Cell,
  doomedMeaning,
  openMeaning,
  possibleQuestion,
  type Reason,
  type Refusal,
  safeMeaning,
  safeQuestion,
  winnersQuestion,
} from "../engine/logtable";
import type { Answers, Future, Run, Step, Table } from "../engine/tables";
import type {
  CellDrawing,
  LegendItem,
  RowDrawing,
  RowNote,
  TableDrawing,
} from "../shared/figure/log-table-layout";
import { longestLogOf, nameOf } from "./table";

const isAmong = (cells: Cell[], member: number, column: number) =>
  cells.some((cell) => cell.member === member && cell.column === column);

/** Draws nothing but the logs and their leader. */
export function drawTable(table: Table): TableDrawing {
  const columns = Math.max(3, longestLogOf(table));
  const leadsTerm = table.rows.find((row) => row.leadsTerm)?.leadsTerm;
  return {
    columns,
    rows: table.rows.map((row, member) => ({
      name: nameOf(member),
      isLeader: Boolean(row.leadsTerm),
      cells: row.terms.map((term) => ({ term })),
      filler: row.isHidden ? { text: "not shown", columns } : undefined,
    })),
    legend: leadsTerm ? [{ sign: "crown", text: `leads term ${leadsTerm}` }] : [],
  };
}

/** Returns the drawing with something added to each entry. */
function mapCells(drawing: TableDrawing, add: (member: number, column: number) => CellDrawing): TableDrawing {
  const mapRow = (row: RowDrawing, member: number) => ({
    ...row,
    cells: row.cells.map((cell, column) => ({ ...cell, ...add(member, column) })),
  });
  return { ...drawing, rows: drawing.rows.map(mapRow) };
}

function withNotes(
  drawing: TableDrawing,
  notesHeading: TableDrawing["notesHeading"],
  noteOf: (member: number) => RowNote | undefined,
): TableDrawing {
  return {
    ...drawing,
    notesHeading,
    rows: drawing.rows.map((row, member) => ({ ...row, note: noteOf(member) })),
  };
}

/** Keeps room for notes, so that the table does not move when they appear. */
export const withRoomForNotes = (drawing: TableDrawing) =>
  withNotes(drawing, { text: "", short: "" }, () => undefined);

export function withRings(drawing: TableDrawing, cells: Cell[], ring: CellDrawing["ring"]): TableDrawing {
  return mapCells(drawing, (member, column) => (isAmong(cells, member, column) ? { ring } : {}));
}

/** Adds who can vote for each member, or `only` for one. */
export function withVotes(drawing: TableDrawing, future: Future, only?: number): TableDrawing {
  return withNotes(drawing, { text: "can get votes from", short: "votes" }, (member) => {
    const prospects = future.members[member];
    const isShown = prospects && (only === undefined || member === only);
    return isShown ? { kind: "votes", voters: prospects.voters, isWinner: prospects.isWinner } : undefined;
  });
}

const fateLegend: LegendItem[] = [
  { sign: { term: 1, look: "safe" }, text: safeMeaning },
  { sign: { term: 1, look: "open" }, text: openMeaning },
  { sign: { term: 1, look: "doomed" }, text: doomedMeaning },
];

export function withFates(drawing: TableDrawing, future: Future): TableDrawing {
  const drawn = mapCells(drawing, (member, column) => ({
    look: future.members[member]?.entries[column]?.fate,
  }));
  return { ...drawn, legend: [...fateLegend, ...drawing.legend] };
}

/** Marks the entries that contradict each other. `majority` is the number of votes that a leader needs. */
export function withReason(
  drawing: TableDrawing,
  { cells, election }: Reason,
  majority: number,
): TableDrawing {
  const marked = withRings(withRoomForNotes(drawing), cells, "wrong");
  const legend: LegendItem[] = [
    {
      sign: { term: 1, look: "ghost", ring: "wrong" },
      text: election ? "a newer entry" : "the contradiction",
    },
    ...drawing.legend,
  ];
  if (!election) return { ...marked, legend };

  // Only the leader's log at its election matters, and the entries that were newer.
  const { term, firstEntries, refusals } = election;
  const dimmed = mapCells(marked, (member, column) => {
    if (firstEntries.some((first) => member === first.member && column < first.column))
      return { ring: "picked" };
    return isAmong(cells, member, column) ? {} : { look: "dim" };
  });
  if (firstEntries.some((first) => first.column > 0))
    legend.unshift({ sign: { term: 1, look: "ghost", ring: "picked" }, text: "the candidate’s log" });

  return withNotes({ ...dimmed, legend }, { text: `election of term ${term}`, short: "votes" }, (member) => {
    const isInRow = (cell: Cell) => cell.member === member;
    const refusal = refusals.find((r) => r.cells.some(isInRow));
    if (refusal) return { kind: "remark", ...describeCost(refusal), tone: "bad" };

    const text = `needs ${majority} of ${drawing.rows.length} votes`;
    return firstEntries.some(isInRow) ? { kind: "remark", text, short: "", tone: "accent" } : undefined;
  });
}

/** Says what an entry costs the candidate. Every row with that entry gets the same note. */
function describeCost({ cells, votes }: Refusal): { text: string; short: string } {
  if (votes === 0) return { text: "may cost a vote", short: "?" };
  if (votes === cells.length) return { text: "costs 1 vote", short: "−1" };
  return { text: "together cost 1 vote", short: `−1/${cells.length}` };
}

/** Draws all the answers that there are. */
export function drawAnswers(table: Table, answers: Answers | undefined): TableDrawing {
  const plain = drawTable(table);
  if (answers?.reason) return withReason(plain, answers.reason, answers.majority);
  if (answers?.future) return withVotes(withFates(plain, answers.future), answers.future);
  return withRoomForNotes(plain);
}

/** Returns the answers in words, for a figure that is saved. */
export function captionOf({ possible, reason, future }: Answers): string[] {
  const first = [possibleQuestion, possible.claim, ...(reason?.sentences ?? [])].join(" ");
  if (!future) return [first];
  return [
    first,
    `${winnersQuestion} ${future.winners.claim}`,
    `${safeQuestion} ${future.safe.claim}`,
    ...(future.commit ? [future.commit] : []),
    assumptions,
  ];
}

/** Draws the end of a term. For a history, `goal` is the table at which the run will arrive. */
export function drawStep(run: Run, step: Step, goal: Table | undefined): TableDrawing {
  const lengths = run.steps.flatMap((s) => [...s.before, ...s.after]).map((log) => log.length);
  const columns = Math.max(3, ...lengths);

  const drawCell = (member: number, column: number): CellDrawing | undefined => {
    const term = step.after[member]?.[column];
    const old = step.before[member]?.[column];
    const coming = goal?.rows[member]?.terms[column];
    if (term === old) return term ? { term } : coming ? { term: coming, look: "ghost" } : undefined;

    // An entry in a marked cell is the lost one only until the first leader has overwritten it.
    const isLost = isAmong(run.lost, member, column) && old === run.steps[0]?.before[member]?.[column];
    return { term, ring: "new", replaced: old ? { term: old, isLost } : undefined };
  };
  const drawRow = (log: number[], member: number): RowDrawing => {
    const vote = step.voters.includes(member) ? "yes" : "no";
    return {
      name: nameOf(member),
      isLeader: member === step.leader,
      cells: Array.from({ length: columns }, (_, column) => drawCell(member, column)),
      note: { kind: "ballot", log, vote: member === step.leader ? "wins" : vote },
    };
  };

  const legend: LegendItem[] = [{ sign: { term: 1, ring: "new" }, text: "new in this term" }];
  if (goal) legend.push({ sign: { term: 1, look: "ghost" }, text: "still to come" });
  const rows = step.before.map(drawRow);
  const replaced = rows.flatMap((row) => row.cells).flatMap((cell) => cell?.replaced ?? []);
  const lost = replaced.find((entry) => entry.isLost);
  const other = replaced.find((entry) => !entry.isLost);
  if (lost) legend.push({ sign: { replaced: lost }, text: "the lost entry" });
  if (other) legend.push({ sign: { replaced: other }, text: "overwritten" });
  return { columns, rows, legend, notesHeading: { text: "last entry at the vote", short: "vote" } };
}
