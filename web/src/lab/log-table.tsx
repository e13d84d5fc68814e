import { useComputed } from "@preact/signals";
import type { Frame } from "../engine/types";
import { FittedLogTable } from "../shared/figure/log-table";
import type { LegendItem, RowDrawing, TableDrawing } from "../shared/figure/log-table-layout";
import { SaveLogTable } from "../shared/figure/save-log-table";
import type { Player } from "../shared/player";
import { Pane } from "./panes";

/** The logs on the stage, as the Raft paper draws them. */
export function LogTablePane({ player }: { player: Player }) {
  // The members' timers change with every frame, but their logs don't.
  const text = useComputed(() => JSON.stringify(drawLogs(player.frame.value as Frame))).value;
  const drawing: TableDrawing = JSON.parse(text);
  return (
    <Pane name="Logs">
      <div class="row pane-head">
        <b>Logs</b>
        <small>the term of each entry</small>
        <SaveLogTable drawing={drawing} hasAnswers={false} buttonClass="text end" />
      </div>
      <FittedLogTable drawing={drawing} />
    </Pane>
  );
}

const minColumns = 6;

const legend: LegendItem[] = [
  { sign: { term: 1, look: "committed" }, text: "committed" },
  { sign: { term: 1, look: "uncommitted" }, text: "not known to be committed" },
];

/** Returns what stands for the entries that a row lacks. `last` is the last index of the member's whole log. */
function fillerOf(shown: number[], last: number): RowDrawing["filler"] {
  if (shown.length === 0 && last > 0) return { text: `ends at #${last}`, columns: minColumns };
  const compacted = shown.lastIndexOf(0) + 1;
  return compacted > 0 ? { text: "snapshot", columns: compacted } : undefined;
}

function drawLogs({ members, logTable: { firstIndex, terms } }: Frame): TableDrawing {
  const rows = members.map(({ name, role, term, commit, last }, i): RowDrawing => {
    const log = terms[i] ?? [];
    const isDown = role === "down";
    return {
      name,
      isLeader: role === "leader",
      cells: log.map((entry, column) =>
        entry === 0
          ? undefined
          : { term: entry, look: firstIndex + column <= commit ? "committed" : "uncommitted" },
      ),
      filler: fillerOf(log, last),
      note: {
        kind: "remark",
        text: `${role}, term ${term}`,
        short: isDown ? "down" : `${term}`,
        tone: "soft",
      },
    };
  });
  const columns = Math.max(minColumns, ...terms.map((log) => log.length));
  return {
    rows,
    columns,
    firstIndex: Math.max(1, firstIndex),
    notesHeading: { text: "", short: "term" },
    legend,
  };
}
