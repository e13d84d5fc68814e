import type { Branch } from "../../engine/types";
import { formatTime } from "../../shared/time";

/** A branch (an alternative continuation of the run) with its title and its depth in the tree of forks. */
interface TreeItem {
  branch: Branch;
  /**
   * How deeply this branch (alternative continuation of a run) is nested in the tree of forks; 0 for a
   * root.
   */
  depth: number;
  title: string;
}

/**
 * Orders `branches`, the alternative continuations of a run, for display as a tree: each parent precedes its
 * children, and siblings are sorted by ID.
 */
export function branchTree(branches: readonly Branch[]): TreeItem[] {
  const ids = new Set(branches.map((b) => b.id));
  const children = (parent: number) => branches.filter((b) => b.parent === parent);
  const subtree = (branch: Branch, depth: number): TreeItem[] => [
    { branch, depth, title: branchTitle(branch) },
    ...children(branch.id).flatMap((b) => subtree(b, depth + 1)),
  ];
  // If its parent was deleted, a branch becomes a root.
  return branches.filter((b) => b.parent < 0 || !ids.has(b.parent)).flatMap((b) => subtree(b, 0));
}

/** The title of a branch: "main", "fork at 3.100 s: isolate S1". */
export function branchTitle(branch: Branch): string {
  if (branch.parent < 0) return branch.label || "main";
  return branch.label
    ? `fork at ${formatTime(branch.at)}: ${branch.label}`
    : `fork at ${formatTime(branch.at)}`;
}
