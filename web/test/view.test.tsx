import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { Engine } from "../src/engine/client";
import type { Member, OpOutcome } from "../src/engine/display";
import type { Frame, VerdictResult } from "../src/engine/types";
import { App } from "../src/lab/app";
import { describeOutcome } from "../src/lab/console/transcript";
import { LogTable } from "../src/lab/stage/log-table";
import { describeMember } from "../src/lab/stage/member-status";
import { layOutRing } from "../src/lab/stage/ring-layout";
import { ClusterDiagram } from "../src/lab/stage/stage";
import { exampleTitle } from "../src/lab/state/examples";
import { VerdictSummary } from "../src/lab/verdict/verdict";
import { Player } from "../src/shared/playback/player";
import { frame } from "./fixture";

const idle: Engine = { call: () => Promise.resolve(frame), stop: () => {} };

function renderCluster(f: Frame): string {
  return renderToString(
    <ClusterDiagram
      frame={f}
      ring={layOutRing(
        f.members.map((m) => m.id),
        f.clients.length,
        856,
        470,
      )}
    />,
  );
}

function count(text: string, part: string): number {
  return text.split(part).length - 1;
}

describe("cluster diagram", () => {
  it("is a function of the frame", () => {
    expect(renderCluster(structuredClone(frame))).toBe(renderCluster(frame));
  });

  it("moves with the time", () => {
    expect(renderCluster({ ...frame, time: frame.time + 1e6 })).not.toBe(renderCluster(frame));
  });

  it("shows each member's role as shape and word", () => {
    const svg = renderCluster(frame);
    expect(count(svg, 'class="f-crown"')).toBe(2);
    expect(count(svg, "<polygon")).toBe(1);
    for (const word of ["leader?", "follower", ">leader<", "candidate", ">down<"])
      expect(svg).toContain(word);
  });

  it("draws a boundary for a complete partition, and single links otherwise", () => {
    expect(count(renderCluster(frame), 'class="f-partition"')).toBe(1);
    const one = renderCluster({ ...frame, blockedLinks: [{ from: 1, to: 2 }] });
    expect(count(one, 'class="f-partition"')).toBe(0);
    expect(count(one, 'class="blocked-link single"')).toBe(1);
    expect(count(one, 'class="one-way"')).toBe(1);
  });

  it("marks lost messages", () => {
    const later = { ...frame, time: Math.max(...frame.messages.map((m) => m.arrives)) };
    expect(count(renderCluster(later), 'class="f-strike"')).toBe(1);
  });

  it("draws one to nine members", () => {
    for (let n = 1; n <= 9; n++) {
      const [model] = frame.members;
      const members = Array.from({ length: n }, (_, i) => ({ ...model, id: i + 1, name: `S${i + 1}` }));
      const svg = renderCluster({
        ...frame,
        members: members as Frame["members"],
        blockedLinks: [],
        messages: [],
      });
      expect(count(svg, 'class="f-body"')).toBe(n);
      expect(svg).not.toContain("NaN");
    }
  });

  it("escapes markup", () => {
    const member = { ...frame.members[0], name: "<script>" } as Frame["members"][number];
    const svg = renderCluster({ ...frame, members: [member, ...frame.members.slice(1)] });
    expect(svg).not.toContain("<script>");
  });
});

describe("text formatting", () => {
  it("describes a member", () => {
    expect(frame.members.map(describeMember)).toEqual([
      "S1 leader? term 4, isolated from the majority, log up to 25, committed up to 23",
      "S2 follower term 5, log up to 26, committed up to 25",
      "S3 leader term 5, log up to 27, committed up to 26",
      "S4 candidate term 5, log up to 26, committed up to 25",
      "S5 down term 5, its disk holds 23 entries",
    ]);
  });

  it.each<[OpOutcome, string, string]>([
    ["unknown", "", "unknown: no response arrived. It may have happened, or may still happen."],
    ["succeeded", "counter = 6", "counter = 6"],
    ["failed", "", "not done: a comparison failed"],
    ["refused", "no leader", "no leader"],
    ["pending", "", "waiting for a response"],
  ])("describes the outcome %s", (outcome, text, want) => {
    expect(describeOutcome({ outcome, response: text })).toBe(want);
  });

  it("titles of scenarios", () => expect(exampleTitle("cas-counter")).toBe("CAS counter"));
});

describe("verdict", () => {
  const summary = (verdict: Frame["verdict"]) =>
    renderToString(<VerdictSummary frame={{ ...frame, verdict }} />);

  it.each<[VerdictResult, number, string]>([
    ["linearizable", 128, "Linearizable so far128 operations"],
    ["violation", 1, "Violation1 operation "],
    ["undecided", 0, "Undecidedno operation yet"],
  ])("%s", (result, operations, text) => {
    const html = summary({ result, operations, checks: [] });
    expect(html).toContain(`verdict ${result}`);
    expect(html.replace(/<[^>]*>/g, "")).toContain(text);
    expect(summary({ result, operations, reason: "because", checks: [] })).toContain("because");
  });

  it("does not look like a success without operations", () => {
    expect(summary({ result: "linearizable", operations: 0, checks: [] })).not.toMatch(/linearizable/i);
  });
});

describe("logs", () => {
  /** Returns the HTML of the only row, for a log with the indexes 21 to 25. */
  function row(change: Partial<Member>): string {
    const player = new Player(() => idle);
    player.frame.value = { ...frame, members: [{ ...(frame.members[0] as Member), ...change }] };
    return renderToString(<LogTable player={player} />).split("<tbody>")[1] ?? "";
  }

  it.each(["leader", "down"] as const)("are dashed after the commit index of a member that is %s", (role) => {
    expect(count(row({ role, commit: 23 }), "logs-entry")).toBe(5);
    expect(count(row({ role, commit: 23 }), ' committed"')).toBe(3);
  });

  it("show what a snapshot has replaced", () => {
    expect(count(row({ log: [], last: 2, snapshotIndex: 2 }), ">snapshot<")).toBe(2);
  });
});

describe("lab", () => {
  it("renders its first screen", async () => {
    const player = new Player(() => idle);
    await player.open("castaway 1");
    const page = renderToString(<App player={player} />);
    for (const text of ["Linearizable", "Console", "Logs", "4.812 s", frame.summary, "in the past"]) {
      expect(page).toContain(text);
    }
  });

  it("shows a loading message, or why the engine failed to start", async () => {
    const player = new Player(() => ({ ...idle, call: () => Promise.reject(new Error("no wasm here")) }));
    expect(renderToString(<App player={player} />)).toContain("The engine is starting");
    await player.open("castaway 1");
    expect(renderToString(<App player={player} />)).toContain("no wasm here");
  });
});
