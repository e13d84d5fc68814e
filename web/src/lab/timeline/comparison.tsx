import { useEffect } from "preact/hooks";
import type { Member } from "../../engine/display";
import type { Comparison, Frame, Store } from "../../engine/types";
import { roleLabel } from "../../shared/figure/member";
import type { Player } from "../../shared/playback/player";
import { formatTime } from "../../shared/time";
import { useTextFrame } from "../ui/frame-hooks";
import { VerdictMark } from "../verdict/verdict";
import { branchTitle } from "./branch-tree";
import { Timeline } from "./timeline";

/**
 * Shows two branches (alternative continuations) of the run on one time axis, with their first differing
 * event and their current states.
 */
export function BranchComparison({ player }: { player: Player }) {
  const frame = useTextFrame(player, "time");
  return frame.comparison ? (
    <ComparisonView frame={frame} comparison={frame.comparison} player={player} />
  ) : null;
}

/**
 * The props of ComparisonView. `frame` and `comparison` hold the states of two branches (alternative
 * continuations) of a run: the current branch, and the branch that it is compared with.
 */
interface ComparisonViewProps {
  player: Player;
  frame: Frame;
  comparison: Comparison;
}

/** The timelines of two branches of the run, their first differing event, and a table of their states. */
function ComparisonView({ frame, comparison, player }: ComparisonViewProps) {
  const currentTitle = branchTitleById(frame, frame.branch);
  const otherTitle = branchTitleById(frame, comparison.branch);
  // Find how far the compared branch of the run has been simulated: at least up to the playback position.
  const head = Math.max(frame.time, frame.branches.find((b) => b.id === comparison.branch)?.head ?? 0);
  const minAxisEnd = Math.max(frame.head, head);
  useFirstDifference(frame, comparison, player);
  const shared = {
    members: frame.members.map((m) => m.id),
    player,
    minAxisEnd,
  };
  return (
    <section class="compared" aria-label={`${currentTitle} and ${otherTitle}`}>
      <div>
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
          onSeek={(time) => void player.seekBy(time - frame.time)}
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

/**
 * While the compared branches are identical, repeats the search for their first difference whenever playback
 * is paused and the run has grown.
 */
function useFirstDifference(frame: Frame, comparison: Comparison, player: Player): void {
  const playing = player.playing.value;
  const same = comparison.at < 0;
  useEffect(() => {
    if (same && !playing) void player.compare(comparison.branch);
  }, [same, playing, frame.head]);
}

/** Returns the display title of the branch with ID `id`. */
function branchTitleById(frame: Frame, id: number): string {
  const branch = frame.branches.find((b) => b.id === id);
  return branch ? branchTitle(branch) : "the other branch";
}

/** The comparison of two branches, their titles, and the callback that seeks to where they diverge. */
interface DifferenceProps {
  comparison: Comparison;
  currentTitle: string;
  otherTitle: string;
  onSeek: (time: number) => void;
}

/** Shows the first event at which two branches of the run differ, with a button that seeks to it. */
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

/**
 * A table that compares the members and stored keys of two branches (alternative continuations) of a run, at
 * the current playback time.
 */
function SideBySide({
  frame,
  comparison,
  currentTitle,
  otherTitle,
}: Omit<ComparisonViewProps, "player"> & { currentTitle: string; otherTitle: string }) {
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

/** A table row with one value from each of two branches. Differences get a ≠ sign as well as a colour. */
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

/** Formats a member's role, term and last log index, or "–" if it does not exist. */
function summarizeMember(member: Member | undefined): string {
  if (!member) return "–";
  return `${roleLabel(member, member.isolated)}, term ${member.term}, log ${member.last}`;
}

/** Returns the value of `key` in `store`, or "–" if it is not listed. */
function storedValue(store: Store, key: string): string {
  return store.keys.find((k) => k.key === key)?.value ?? "–";
}
