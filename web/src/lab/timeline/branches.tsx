import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { selectTab } from "../state/active-tabs";
import { useFrameSelector, useTextFrame } from "../ui/frame-hooks";
import { Cross, Fork } from "../ui/icons";
import { branchTree } from "./branch-tree";

/**
 * Shows a tab for each branch (alternative continuation) of the simulation run, with buttons to compare and
 * delete branches. Renders nothing if there is only one branch.
 */
export function Branches({ player }: { player: Player }) {
  return useFrameSelector(player, (f) => f.branches.length > 1) ? <BranchTabs player={player} /> : null;
}

/** A tab for each branch of the run, with controls to compare branches and to delete the current branch. */
function BranchTabs({ player }: { player: Player }) {
  const frame = useTextFrame(player, "branches");
  const items = branchTree(frame.branches);
  const index = items.findIndex((t) => t.branch.id === frame.branch);
  const choose = (id: number) => void player.switchTo(id);
  const move = (event: KeyboardEvent) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    const next = step === undefined ? undefined : items[(index + step + items.length) % items.length];
    if (!next) return;
    event.preventDefault();
    choose(next.branch.id);
    document.getElementById(`branch-${next.branch.id}`)?.focus();
  };
  return (
    <div class="branches">
      <span class="visually-hidden" id="branches-label">
        Branches of the run
      </span>
      <div class="tabs" role="tablist" aria-labelledby="branches-label" tabIndex={-1} onKeyDown={move}>
        {items.map(({ branch, depth, title }) => (
          <button
            key={branch.id}
            type="button"
            role="tab"
            id={`branch-${branch.id}`}
            aria-selected={branch.id === frame.branch}
            tabIndex={branch.id === frame.branch ? 0 : -1}
            title={title}
            onClick={() => choose(branch.id)}
          >
            {depth > 0 && <Fork depth={depth} />}
            <span class="branch-title">{title}</span>
          </button>
        ))}
      </div>
      <CompareWith frame={frame} player={player} />
      <button
        type="button"
        title="Delete this branch and return to the one it came from"
        disabled={frame.branches.find((b) => b.id === frame.branch)?.parent === -1}
        onClick={() => void deleteCurrent(frame, player)}
      >
        <Cross /> delete this branch
      </button>
    </div>
  );
}

/**
 * Lets the user pick another branch (alternative continuation) of the run to compare with the current
 * branch.
 */
function CompareWith({ frame, player }: { frame: Frame; player: Player }) {
  const others = branchTree(frame.branches).filter((t) => t.branch.id !== frame.branch);
  return (
    <label class="select-label">
      compare with
      <select
        value={frame.comparison?.branch ?? -1}
        onChange={(event) => {
          selectTab("time", "history");
          void player.compare(Number(event.currentTarget.value));
        }}
      >
        <option value={-1}>none</option>
        {others.map(({ branch, title }) => (
          <option key={branch.id} value={branch.id}>
            {title}
          </option>
        ))}
      </select>
    </label>
  );
}

/**
 * Deletes the current branch (alternative continuation) of the run. It switches to the parent branch first,
 * because the simulator can't delete the active branch.
 */
async function deleteCurrent(frame: Frame, player: Player): Promise<void> {
  const current = frame.branches.find((b) => b.id === frame.branch);
  const to = frame.branches.find((b) => b.id === current?.parent) ?? frame.branches[0];
  if (!current || !to || to === current) return;
  if (await player.switchTo(to.id)) return;
  await player.deleteBranch(current.id);
}
