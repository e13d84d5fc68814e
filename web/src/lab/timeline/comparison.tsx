import { useEffect } from "preact/hooks";
import type { Comparison, Frame, Member, Store } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { presenter } from "../../shared/theme";
import { clock } from "../../shared/time";
import { roleWord } from "../stage/member-status";
import { usePaced } from "../ui/frame-hooks";
import { VerdictMark } from "../verdict/verdict";
import { title } from "./branch-tree";
import { Timeline } from "./timeline";

export interface ComparedProps {
  player: Player;
  onSeek: (time: number) => void;
}

/** Two branches on one time axis, with their first difference and their current states. */
export function Compared({ player, onSeek }: ComparedProps) {
  const frame = usePaced(player, "time");
  return frame.comparison ? (
    <Both frame={frame} comparison={frame.comparison} player={player} onSeek={onSeek} />
  ) : null;
}

interface BothProps extends ComparedProps {
  frame: Frame;
  comparison: Comparison;
}

function Both({ frame, comparison, player, onSeek }: BothProps) {
  const here = named(frame, frame.branch);
  const there = named(frame, comparison.branch);
  // The other branch is simulated at least up to the playhead.
  const head = Math.max(frame.time, frame.branches.find((b) => b.id === comparison.branch)?.head ?? 0);
  const reach = Math.max(frame.head, head);
  useFirstDifference(frame, comparison, player);
  const shared = { members: frame.members.map((m) => m.id), player, reach, folded: presenter.value, onSeek };
  return (
    <section class="compared" aria-label={`${here} and ${there}`}>
      <div class="tracks-scroll">
        <h3>{here}</h3>
        {frame.tracks && (
          <Timeline {...shared} bare tracks={frame.tracks} head={frame.head} difference={comparison.at} />
        )}
        <h3>
          {there}
          <button type="button" onClick={() => void player.switchTo(comparison.branch)}>
            switch to it
          </button>
        </h3>
        {comparison.tracks && (
          <Timeline {...shared} beside tracks={comparison.tracks} head={head} difference={comparison.at} />
        )}
      </div>
      <div class="side-by-side">
        <Difference comparison={comparison} here={here} there={there} onSeek={onSeek} />
        <SideBySide frame={frame} comparison={comparison} here={here} there={there} />
      </div>
    </section>
  );
}

/** If no difference is known, searches again when the run has continued and is paused. */
function useFirstDifference(frame: Frame, comparison: Comparison, player: Player): void {
  const playing = player.playing.value;
  const same = comparison.at < 0;
  useEffect(() => {
    if (same && !playing) void player.compare(comparison.branch);
  }, [same, playing, frame.head]);
}

function named(frame: Frame, id: number): string {
  const branch = frame.branches.find((b) => b.id === id);
  return branch ? title(branch) : "the other branch";
}

interface DifferenceProps {
  comparison: Comparison;
  here: string;
  there: string;
  onSeek: (time: number) => void;
}

/** Describes the first difference. */
function Difference({ comparison, here, there, onSeek }: DifferenceProps) {
  if (comparison.at < 0) return <p class="difference-words">No difference so far.</p>;
  return (
    <p class="difference-words">
      <button type="button" onClick={() => onSeek(comparison.at)}>
        they differ from {clock(comparison.at)} on
      </button>{" "}
      <b>{here}:</b> {comparison.left || "nothing happens"} · <b>{there}:</b>{" "}
      {comparison.right || "nothing happens"}
    </p>
  );
}

/** A table with the members and stores of both branches at the playhead. */
function SideBySide({
  frame,
  comparison,
  here,
  there,
}: Omit<BothProps, "player" | "onSeek"> & { here: string; there: string }) {
  const ids = [...new Set([...frame.members, ...comparison.members].map((m) => m.id))].sort((a, b) => a - b);
  const keys = [...new Set([...frame.store.keys, ...comparison.store.keys].map((k) => k.key))].sort();
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll" tabIndex={0} aria-label="Both branches at this moment">
      <table>
        <thead>
          <tr>
            <th scope="col">{clock(frame.time)}</th>
            <th scope="col" title={here}>
              {here}
            </th>
            <th scope="col" title={there}>
              {there}
            </th>
          </tr>
        </thead>
        <tbody>
          {ids.map((id) => (
            <Row
              key={id}
              name={`S${id}`}
              left={inShort(frame.members.find((m) => m.id === id))}
              right={inShort(comparison.members.find((m) => m.id === id))}
            />
          ))}
          {keys.slice(0, 20).map((key) => (
            <Row
              key={`key ${key}`}
              name={key}
              left={shown(frame.store, key)}
              right={shown(comparison.store, key)}
            />
          ))}
          <Row
            name="revision"
            left={String(frame.store.revision)}
            right={String(comparison.store.revision)}
          />
          <tr>
            <th scope="row">verdict</th>
            <td>
              <VerdictMark verdict={frame.verdict} />
            </td>
            <td>
              <VerdictMark verdict={comparison.verdict} />
            </td>
          </tr>
        </tbody>
      </table>
    </section>
  );
}

/** One line of the table. A difference is marked by a sign, not only by colour. */
function Row({ name, left, right }: { name: string; left: string; right: string }) {
  const differs = left !== right;
  return (
    <tr class={differs ? "differs" : undefined}>
      <th scope="row">
        {differs && <span title="differs">≠ </span>}
        {name}
      </th>
      <td>{left}</td>
      <td>{right}</td>
    </tr>
  );
}

function inShort(member: Member | undefined): string {
  if (!member) return "–";
  return `${roleWord(member)}, term ${member.term}, log ${member.last}`;
}

function shown(store: Store, key: string): string {
  return store.keys.find((k) => k.key === key)?.value ?? "–";
}
