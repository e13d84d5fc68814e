import { renderToString } from "preact-render-to-string";
import { afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import type { Engine } from "../src/engine/client";
import type { OpOutcome } from "../src/engine/display";
import type { Frame, Op } from "../src/engine/types";
import { Workspace } from "../src/lab/shell/workspace";
import { selectTab } from "../src/lab/state/active-tabs";
import { highlightedViolation } from "../src/lab/state/highlighted-violation";
import { overlay } from "../src/lab/state/overlay";
import { OpBar } from "../src/lab/timeline/op-bar";
import { layOutRows } from "../src/lab/timeline/rows";
import { VerdictPanel } from "../src/lab/verdict/verdict";
import { AdaptiveStep } from "../src/shared/playback/pacing";
import { Player } from "../src/shared/playback/player";
import { forked, frame, violated } from "./fixture";

const idle: Engine = { call: () => Promise.resolve(frame), stop: () => {} };
const player = new Player(() => idle);
/** The player, showing a frame. */
const at = (f: Frame) => {
  player.frame.value = f;
  return player;
};
const panel = (f: Frame) => {
  selectTab("time", "history");
  return renderToString(<Workspace player={at(f)} onHelp={() => {}} />);
};

beforeAll(async () => {
  panel(frame); // starts to load the panel
  await vi.dynamicImportSettled();
});

afterEach(() => {
  highlightedViolation.value = null;
  overlay.value = "none";
});

describe("timeline panel", () => {
  it("shows no branches as long as there is one", () => {
    expect(panel(frame)).not.toContain("Branches of the run");
    const html = panel({ ...forked, comparison: undefined } as unknown as Frame);
    expect(html).toContain("fork at 3.100 s: crash S2");
    expect(html).toContain("delete this branch");
  });

  it("puts two branches on one axis, with the difference in words", async () => {
    panel(forked); // starts to load the comparison
    await vi.dynamicImportSettled();
    const html = panel(forked);
    expect(html.split('class="timeline"')).toHaveLength(3);
    expect(html.split('class="difference"')).toHaveLength(3);
    expect(html).toContain("they differ from 1.900 s on");
    expect(html).toContain("S1 is isolated from S2 S3 S4 S5");
    expect(html).toMatch(/≠ <\/span>S3.*leader, term 5, log 27.*follower, term 4, log 27/);
  });

  it("highlights the operations of a violation and explains it", () => {
    expect(panel(violated)).not.toContain("halo");
    expect(panel(violated)).toContain("violation-mark");
    highlightedViolation.value = violated.verdict.cause ?? null;
    const html = panel(violated);
    expect(html.split('class="halo"')).toHaveLength(3);
    expect(html).toContain("B read that counter is 7.");
  });
});

describe("verdict panel", () => {
  it.each([false, true])("shows the cross-check, and highlights a disagreement (%s)", (disagreed) => {
    overlay.value = "verdict";
    const verdict = { ...frame.verdict, crossCheck: { text: "The result of porcupine.", disagreed } };
    const html = renderToString(<VerdictPanel player={at({ ...frame, verdict })} />);
    expect(html).toContain("The result of porcupine.");
    expect(html.includes('class="disagreement"')).toBe(disagreed);
  });

  it("lists all checks and links to the violation", () => {
    overlay.value = "verdict";
    const html = renderToString(<VerdictPanel player={at(violated)} />);
    for (const text of ["Linearizability", "WatchIsComplete", "Durability", "Show me", "too many steps"]) {
      expect(html).toContain(text);
    }
  });

  it("says what excuses a violation, and that undecided is not correct", () => {
    overlay.value = "verdict";
    const excused = { ...violated, verdict: { ...violated.verdict, excusedBy: "S1's disk was wiped." } };
    expect(renderToString(<VerdictPanel player={at(excused)} />)).toContain("S1's disk was wiped.");
    const undecided: Frame = { ...frame, verdict: { result: "undecided", operations: 3, checks: [] } };
    expect(renderToString(<VerdictPanel player={at(undecided)} />)).toContain("does not count as correct");
  });
});

describe("bars", () => {
  const scale = { left: 0, right: 1000, from: 0, until: 10e9 };
  const bar = (change: Partial<Op>) =>
    renderToString(
      <OpBar
        op={{ ...(frame.tracks?.ops[0] as Op), ...change }}
        scale={scale}
        y={0}
        until={9e9}
        highlighted={false}
      />,
    ).replace(/<title>.*<\/title>/, "");

  it("have a shape of their own for each outcome", () => {
    const shapes = (["succeeded", "failed", "refused", "unknown"] as OpOutcome[]).map((outcome) =>
      bar({ outcome, effect: 0 }).replace(/class="[^"]*"/g, ""),
    );
    expect(new Set(shapes).size).toBe(4);
  });

  it("distinguish serializable reads from linearizable ones", () => {
    expect(bar({ serializable: true })).not.toBe(bar({ serializable: false }));
  });

  it("tick where they took effect", () => {
    expect(bar({ effect: 0 })).not.toContain("effect");
    expect(bar({ effect: 650e6 })).toContain('class="effect"');
  });
});

describe("tracks", () => {
  it("have room for marks only where there are some", () => {
    expect(layOutRows([1, 2, 3], 2, { marks: true }).height).toBeGreaterThan(layOutRows([1, 2, 3], 2).height);
  });
});

describe("AdaptiveStep", () => {
  it("adapts to the duration of engine calls", () => {
    const stride = new AdaptiveStep();
    const first = stride.length;
    stride.adapt(1);
    expect(stride.length).toBe(2 * first);
    stride.adapt(400);
    expect(stride.length).toBe(first);
    for (let i = 0; i < 40; i++) stride.adapt(1);
    expect(stride.length).toBe(60e9);
  });
});
