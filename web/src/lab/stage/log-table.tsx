import { useMemo, useRef } from "preact/hooks";
import type { Entry, Member } from "../../engine/display";
import { Crown, classes, EntryBox } from "../../shared/figure/logs";
import { visibleIndexes } from "../../shared/figure/logs-layout";
import type { Player } from "../../shared/playback/player";
import { useSize } from "../../shared/size";
import { useDiagramFrame } from "../ui/frame-hooks";
import { layOutColumns } from "./log-columns";
import { ringMembers } from "./member-status";

/** The ends of all logs, aligned by index so that differences are visible. */
export function LogTable({ player }: { player: Player }) {
  const box = useRef<HTMLElement>(null);
  const { width } = useSize(box, { width: 856, height: 0 });
  // The font grows with the window.
  const fontSize = useMemo(
    () => (box.current ? Number.parseFloat(getComputedStyle(box.current).fontSize) : 13),
    [width],
  );
  const members = ringMembers(useDiagramFrame(player, "members").members);
  const entries = members.flatMap((m) => m.log);
  const { count, labelOf, isNarrow } = layOutColumns(entries, width, fontSize);
  const indexes = visibleIndexes(members, undefined, count).slice(-count);

  const shown = members.map((m) => ({ m, log: m.log.filter((e) => indexes.includes(e.index)) }));
  const hasUnchanged = shown.some(({ log }) => log.some((e) => e.unchanged));
  const hasUncommitted = shown.some(({ m, log }) => log.some((e) => e.index > m.commit));
  const hasUnsynced = shown.some(({ m, log }) => log.some((e) => e.index > m.durable));
  return (
    <section
      class={classes("log-table", members.length > 5 && "many", isNarrow && "narrow")}
      aria-label="Logs"
      ref={box}
    >
      <table>
        <thead>
          <tr>
            <th scope="col">Logs</th>
            {/* The keys are columns instead of indexes, so that the cells are reused as the logs grow. */}
            {indexes.map((index, i) => (
              <th key={i} scope="col">
                {index}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {members.map((member) => (
            <Row key={member.id} member={member} indexes={indexes} labelOf={labelOf} />
          ))}
        </tbody>
      </table>
      <p>
        {hasUnchanged && <b>compare failed: changed nothing</b>}
        {hasUncommitted && <span>dashed: not known to be committed</span>}
        {hasUnsynced && <span>hatched: not on disk yet</span>}
      </p>
    </section>
  );
}

interface RowProps {
  member: Member;
  indexes: number[];
  labelOf: (entry: Entry) => string;
}

/** One log. An entry shows its term where that changes. */
function Row({ member, indexes, labelOf }: RowProps) {
  const entryAt = (index: number | undefined) => member.log.find((e) => e.index === index);
  const isBehind = member.last < (indexes[0] ?? 1) && member.last > 0;
  return (
    <tr>
      <th scope="row" class={member.role}>
        {member.name}
        {member.role === "leader" && <Crown />}
        {member.role === "leader" && member.isolated && "?"}
      </th>
      {isBehind ? (
        <td colSpan={indexes.length}>its log ends at {member.last}</td>
      ) : (
        indexes.map((index, i) => {
          const entry = entryAt(index);
          return (
            <td
              key={i}
              class={classes(
                entry && entry.term === entryAt(indexes[i - 1])?.term && "same-term",
                entry && index > member.durable && "unsynced",
              )}
            >
              {entry && (
                <EntryBox
                  entry={{ ...entry, label: labelOf(entry) }}
                  committed={index <= member.commit}
                  small={false}
                />
              )}
              {!entry && index <= member.snapshotIndex && <span class="logs-entry snapshot">snapshot</span>}
            </td>
          );
        })
      )}
    </tr>
  );
}
