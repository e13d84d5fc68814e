import { useEffect } from "preact/hooks";
import type { Comparison, Frame, Member, Store } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { presenter } from "../../shared/theme";
import { formatTime } from "../../shared/time";
import { roleLabel } from "../stage/member-status";
import { useTextFrame } from "../ui/frame-hooks";
import { VerdictMark } from "../verdict/verdict";
import { branchTitle } from "./branch-tree";
import { Timeline } from "./timeline";

interface BranchComparisonProps {
  player: Player;
  onSeek: (time: number) => void;
}

/** Two branches on one time axis, with their first difference and their current states. */
export function BranchComparison({ player, onSeek }: BranchComparisonProps) {
  const frame = useTextFrame(player, "time");
  return frame.comparison ? (
    <ComparisonView frame={frame} comparison={frame.comparison} player={player} onSeek={onSeek} />
  ) : null;
}

interface ComparisonViewProps extends BranchComparisonProps {
  frame: Frame;
  comparison: Comparison;
}

function ComparisonView({ frame, comparison, player, onSeek }: ComparisonViewProps) {
  const currentTitle = titleOf(frame, frame.branch);
  const otherTitle = titleOf(frame, comparison.branch);
  // The other branch is simulated at least up to the playhead.
  const head = Math.max(frame.time, frame.branches.find((b) => b.id === comparison.branch)?.head ?? 0);
  const minAxisEnd = Math.max(frame.head, head);
  useFirstDifference(frame, comparison, player);
  const shared = {
    members: frame.members.map((m) => m.id),
    player,
    minAxisEnd,
    collapsed: presenter.value,
    onSeek,
  };
  return (
    <section class="compared" aria-label={`${currentTitle} and ${otherTitle}`}>
      <div class="tracks-scroll">
        <h3>{currentTitle}</h3>
        {frame.tracks && (
          <Timeline
            {...shared}
            hideLabels
            tracks={frame.tracks}
            head={frame.head}
            difference={comparison.at}
          />
        )}
        <h3>
          {otherTitle}
          <button type="button" onClick={() => void player.switchTo(comparison.branch)}>
            switch to it
          </button>
        </h3>
        {comparison.tracks && (
          <Timeline {...shared} secondary tracks={comparison.tracks} head={head} difference={comparison.at} />
        )}
      </div>
      <div class="side-by-side">
        <FirstDifference
          comparison={comparison}
          currentTitle={currentTitle}
          otherTitle={otherTitle}
          onSeek={onSeek}
        />
        <SideBySide
          frame={frame}
          comparison={comparison}
          currentTitle={currentTitle}
          otherTitle={otherTitle}
        />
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

function titleOf(frame: Frame, id: number): string {
  const branch = frame.branches.find((b) => b.id === id);
  return branch ? branchTitle(branch) : "the other branch";
}

interface DifferenceProps {
  comparison: Comparison;
  currentTitle: string;
  otherTitle: string;
  onSeek: (time: number) => void;
}

/** Describes the first difference. */
function FirstDifference({ comparison, currentTitle, otherTitle, onSeek }: DifferenceProps) {
  if (comparison.at < 0) return <p class="difference-text">No difference so far.</p>;
  return (
    <p class="difference-text">
      <button type="button" onClick={() => onSeek(comparison.at)}>
        they differ from {formatTime(comparison.at)} on
      </button>{" "}
      <b>{currentTitle}:</b> {comparison.left || "nothing happens"} · <b>{otherTitle}:</b>{" "}
      {comparison.right || "nothing happens"}
    </p>
  );
}

/** A table with the members and stores of both branches at the playhead. */
function SideBySide({
  frame,
  comparison,
  currentTitle,
  otherTitle,
}: Omit<ComparisonViewProps, "player" | "onSeek"> & { currentTitle: string; otherTitle: string }) {
  const ids = [...new Set([...frame.members, ...comparison.members].map((m) => m.id))].sort((a, b) => a - b);
  const keys = [...new Set([...frame.store.keys, ...comparison.store.keys].map((k) => k.key))].sort();
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll" tabIndex={0} aria-label="Both branches at this moment">
      <table>
        <thead>
          <tr>
            <th scope="col">{formatTime(frame.time)}</th>
            <th scope="col" title={currentTitle}>
              {currentTitle}
            </th>
            <th scope="col" title={otherTitle}>
              {otherTitle}
            </th>
          </tr>
        </thead>
        <tbody>
          {ids.map((id) => (
            <ComparisonRow
              key={id}
              name={`S${id}`}
              left={summarizeMember(frame.members.find((m) => m.id === id))}
              right={summarizeMember(comparison.members.find((m) => m.id === id))}
            />
          ))}
          {keys.slice(0, 20).map((key) => (
            <ComparisonRow
              key={`key ${key}`}
              name={key}
              left={storedValue(frame.store, key)}
              right={storedValue(comparison.store, key)}
            />
          ))}
          <ComparisonRow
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
function ComparisonRow({ name, left, right }: { name: string; left: string; right: string }) {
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

function summarizeMember(member: Member | undefined): string {
  if (!member) return "–";
  return `${roleLabel(member)}, term ${member.term}, log ${member.last}`;
}

function storedValue(store: Store, key: string): string {
  return store.keys.find((k) => k.key === key)?.value ?? "–";
}
