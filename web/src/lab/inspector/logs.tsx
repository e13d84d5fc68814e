import { useRef } from "preact/hooks";
import type { Member } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { useMediaQuery, useSize } from "../../shared/size";
import { termClass } from "../../shared/term";
import { Deferred } from "../ui/deferred";
import { Memo } from "../ui/memo";

/** The number of log indexes that the log table shows. */
const defaultColumns = 7;

/** The number of log indexes that the log table shows on wide screens. */
const wideColumns = 10;

/** The width of the column of member names, in pixels. It must match the style sheet. */
const namesWidth = 64;

/** The horizontal border and padding of a table cell, in pixels. It must match the style sheet. */
const cellInset = 15;

/** The width of a character in the log table, in pixels. */
const charWidth = 6.6;

/** The number of rows, including the header, that are rendered in one animation frame. */
const rowsPerFrame = 2;

/** A table of all members' Raft logs, aligned by index so that divergence is visible. */
export function Logs({ members, player }: { members: Member[]; player: Player }) {
  const box = useRef<HTMLElement>(null);
  const { width } = useSize(box, { width: 464, height: 0 });
  const indexes = visibleIndexes(members, useMediaQuery("(min-width: 1700px)") ? wideColumns : undefined);
  const maxChars = Math.round(((width - namesWidth) / indexes.length - cellInset) / charWidth);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll logs" ref={box} tabIndex={0} aria-label="Logs by index">
      <div class="fixed-height" style={{ height: `${24 + 27 * members.length}px` }}>
        <table>
          <thead>
            <tr>
              <td />
              {indexes.map((index, i) => (
                // Key by column instead of log index, so that Preact reuses the cells as the logs grow.
                <th key={i} scope="col">
                  {index}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {members.map((member, i) => (
              <Deferred key={member.id} player={player} frames={Math.floor((i + 1) / rowsPerFrame)}>
                {() => (
                  <tr>
                    <th scope="row">
                      {member.name} <span class={`role-mark ${member.role}`}>{roleMark(member)}</span>
                    </th>
                    {indexes.map((index, k) => (
                      <Cell key={k} member={member} index={index} maxChars={maxChars} />
                    ))}
                  </tr>
                )}
              </Deferred>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

/** Returns `columns` consecutive log indexes to show, including the highest index of any member. */
export function visibleIndexes(members: Member[], columns = defaultColumns): number[] {
  const all = members.flatMap((m) => m.log.map((e) => e.index));
  const start = all.length === 0 ? 1 : Math.max(Math.min(...all), Math.max(...all) - columns + 1);
  return Array.from({ length: columns }, (_, i) => start + i);
}

/**
 * Returns the symbol for a member's role: L (leader), L? (isolated leader), C (candidate) or × (down).
 * Returns "" for any other role.
 */
function roleMark(member: Member): string {
  switch (member.role) {
    case "leader":
      return member.isolated ? "L?" : "L";
    case "candidate":
    case "pre-candidate":
      return "C";
    case "down":
      return "×";
    case "follower":
      return "";
  }
}

/** The table cell for the log entry of `member` at `index`, with its label shortened to maxChars. */
function Cell({ member, index, maxChars }: { member: Member; index: number; maxChars: number }) {
  const entry = member.log.find((e) => e.index === index);
  const committed = index <= member.commit;
  const durable = index <= member.durable;
  const compacted = index <= member.snapshotIndex;
  return (
    <Memo deps={[entry, committed, durable, compacted, maxChars]}>
      {() => {
        if (!entry) {
          return compacted ? (
            <td class="cell in-snapshot" title="in the snapshot">
              snap
            </td>
          ) : (
            <td />
          );
        }
        const state = `${committed ? ", committed" : ""}${durable ? ", durable" : ""}`;
        return (
          <td
            class={`cell ${termClass(entry.term)}${committed ? " committed" : ""}${durable ? " on-disk" : ""}`}
            title={`index ${entry.index}, term ${entry.term}${state}: ${entry.detail}`}
          >
            <sup>{entry.term}</sup>
            {truncateLabel(entry.label, maxChars)}
          </td>
        );
      }}
    </Memo>
  );
}

/**
 * Truncates the key of a "key=value" label to fit `maxChars`. The value is kept if it fits, because
 * it distinguishes log entries. Clipping with CSS instead would be slow in a large table.
 */
function truncateLabel(label: string, maxChars: number): string {
  if (label.length <= maxChars) return label;
  const value = label.includes("=") ? label.slice(label.lastIndexOf("=")) : "";
  if (value.length > maxChars) return `${label.slice(0, maxChars - 1)}…`;
  if (value.length === maxChars) return value;
  return `${label.slice(0, maxChars - value.length - 1)}…${value}`;
}

/** The legend of the log table. */
export function LogsLegend() {
  return (
    <span class="log-legend">
      <span class="term-key">
        <span class="key-mark term-mark">
          <sup>t</sup>
        </span>{" "}
        term{" "}
      </span>
      <span class="key-mark framed" /> committed <span class="key-mark lined" /> durable
    </span>
  );
}
