import { describe, expect, it } from "vitest";
import type { Branch } from "../src/engine/types";
import { branchTitle, branchTree } from "../src/lab/timeline/branch-tree";

const branch = (id: number, parent: number, at = 0, label = ""): Branch => ({
  id,
  parent,
  at,
  head: at,
  events: 0,
  label,
});

describe("branches", () => {
  it("are listed after their parent", () => {
    const all = [branch(0, -1), branch(1, 0), branch(2, 0), branch(3, 1)];
    expect(branchTree(all).map((t) => [t.branch.id, t.depth])).toEqual([
      [0, 0],
      [1, 1],
      [3, 2],
      [2, 1],
    ]);
  });

  it("become roots when their parent is deleted", () => {
    expect(branchTree([branch(0, -1), branch(3, 1)]).map((t) => [t.branch.id, t.depth])).toEqual([
      [0, 0],
      [3, 0],
    ]);
  });

  it("are titled with their fork time and first action", () => {
    expect(branchTitle(branch(0, -1))).toBe("main");
    expect(branchTitle(branch(1, 0, 3.1e9, "isolate S1"))).toBe("fork at 3.100 s: isolate S1");
    expect(branchTitle(branch(1, 0, 3.1e9))).toBe("fork at 3.100 s");
  });
});
