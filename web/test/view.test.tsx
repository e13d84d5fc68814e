import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { Engine } from "../src/engine/client";
import type { Frame, OpOutcome, VerdictResult } from "../src/engine/types";
import { App } from "../src/lab/app";
import { describeOutcome } from "../src/lab/console/transcript";
import { Logs, visibleIndexes } from "../src/lab/inspector/logs";
import { clientsOf } from "../src/lab/stage/client-layout";
import { describeMember } from "../src/lab/stage/member-status";
import { layOutRing } from "../src/lab/stage/ring-layout";
import { ClusterDiagram } from "../src/lab/stage/stage";
import { exampleTitle } from "../src/lab/state/examples";
import { VerdictChip } from "../src/lab/verdict/verdict";
import { Player } from "../src/shared/playback/player";
import { frame } from "./fixture";

const idle: Engine = { call: () => Promise.resolve(frame), stop: () => {} };

function renderCluster(f: Frame): string {
  return renderToString(
    <ClusterDiagram
      frame={f}
      ring={layOutRing(
        f.members.map((m) => m.id),
        640,
        470,
      )}
      clients={clientsOf(f)}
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
    expect(count(svg, 'class="crown"')).toBe(2);
    expect(count(svg, "<polygon")).toBe(1);
    for (const word of ["leader?", "follower", ">leader ", "candidate", "crashed"])
      expect(svg).toContain(word);
  });

  it("draws a boundary for a complete partition, and single links otherwise", () => {
    expect(count(renderCluster(frame), 'class="partition-boundary"')).toBe(1);
    const one = renderCluster({ ...frame, blockedLinks: [{ from: 1, to: 2 }] });
    expect(count(one, 'class="partition-boundary"')).toBe(0);
    expect(count(one, 'class="blocked-link"')).toBe(1);
    expect(count(one, 'class="one-way"')).toBe(1);
  });

  it("marks lost messages", () => {
    expect(count(renderCluster(frame), 'class="lost-mark"')).toBe(1);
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
      expect(count(svg, 'class="name"')).toBe(n);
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
      "S5 crashed term 5, its disk holds 23 entries",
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
  it.each<[VerdictResult, number, string]>([
    ["linearizable", 128, "128 operations"],
    ["violation", 1, "1 operation"],
    ["undecided", 0, "undecided · no operation yet"],
  ])("%s", (result, operations, text) => {
    const chip = renderToString(
      <VerdictChip verdict={{ result, operations, reason: "because", checks: [] }} />,
    );
    expect(chip).toContain(`verdict ${result}`);
    expect(chip.replace(/<[^>]*>/g, "")).toContain(text);
    expect(chip).toContain("because");
  });

  it("does not look like a success without operations", () => {
    const chip = renderToString(
      <VerdictChip verdict={{ result: "linearizable", operations: 0, checks: [] }} />,
    );
    expect(chip).not.toContain("linearizable");
    expect(chip.replace(/<[^>]*>/g, "")).toBe("no operation yet");
  });
});

describe("logs", () => {
  it("begin where the frame begins, and leave room", () => {
    expect(visibleIndexes(frame.members)).toEqual([21, 22, 23, 24, 25, 26, 27]);
    expect(visibleIndexes([])).toEqual([1, 2, 3, 4, 5, 6, 7]);
  });

  it("show term, commit and disk of each entry", () => {
    const table = renderToString(<Logs members={frame.members} player={new Player(() => idle)} />);
    expect(table).toContain("index 24, term 4, durable: put counter c=6");
    expect(table).toContain("index 21, term 3, committed, durable: put counter c=4");
  });
});

describe("lab", () => {
  it("renders all panels", async () => {
    const player = new Player(() => idle);
    await player.open("castaway 1");
    const page = renderToString(<App player={player} />);
    for (const text of ["linearizable", "Store of", "4.812 s", "S3 leads term 5", "in the past", "rules"]) {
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
