import { h } from "preact";
import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import { choose, chosen } from "../src/lessons/experiment";
import { lessons, sourceOf } from "../src/lessons/lessons";
import { layOutLesson } from "../src/lessons/raft/ring-layout";
import { restingPoints, timeAt } from "../src/lessons/raft/run";
import { type Block, Prose } from "../src/shared/prose";
import { pageOf } from "../src/shared/site";

describe("the text of a lesson", () => {
  it("is rendered with its formatting", () => {
    const blocks: Block[] = [
      { kind: "p", items: [[{ text: "x = 1 <i> " }, { text: "leader", bold: true }]] },
      { kind: "ul", items: [[{ text: "put", code: true }], [{ text: "lab", url: "lab.html" }]] },
    ];
    expect(renderToString(h(Prose, { blocks }))).toBe(
      '<p>x\u00a0=\u00a01 &lt;i> <b>leader</b></p><ul><li><code>put</code></li><li><a href="lab.html">lab</a></li></ul>',
    );
  });

  it("is numbered without gaps, and has a source with goals", () => {
    expect(lessons.map((l) => l.number)).toEqual(lessons.map((_, i) => i + 1));
    for (const l of lessons) expect(sourceOf(l.name), l.name).toMatch(/^goal /m);
  });
});

describe("the figure of a lesson", () => {
  it("keeps members and clients apart and inside, on every screen", () => {
    const lessonClients = [1, 1, 3, 5].map((member, i) => ({ name: "ABCD"[i] ?? "", member }));
    for (const [width, height] of [
      [374, 340],
      [590, 660],
      [1400, 1200],
    ] as const) {
      const { members, clients, radius } = layOutLesson(width, height, 5, lessonClients);
      const all = [...members.map((at) => ({ at, r: radius })), ...clients.map((at) => ({ at, r: 13 }))];
      for (const [i, a] of all.entries()) {
        expect(a.at.x - a.r).toBeGreaterThanOrEqual(0);
        expect(a.at.x + a.r).toBeLessThanOrEqual(width);
        for (const b of all.slice(i + 1)) {
          expect(Math.hypot(a.at.x - b.at.x, a.at.y - b.at.y)).toBeGreaterThan(a.r + b.r);
        }
      }
    }
  });
});

it("an animation travels to each stop, holds there, and ends", () => {
  const stops = [
    { time: 111, travel: 100, hold: 50 },
    { time: 1111, travel: 10, hold: 0 },
  ];
  const playback = { start: 10, stops, requests: [], messages: [], stores: [], free: false };
  const times = (smooth: boolean) => [0, 50, 120, 155, 160].map((ms) => timeAt(playback, ms, smooth));
  expect(times(true)).toEqual([11, 61, 111, 611, null]);
  expect(times(false)).toEqual([11, 11, 111, 111, null]);
  expect(restingPoints(playback).map((p) => [p.time, p.elapsedMs])).toEqual([
    [11, 0],
    [111, 150],
    [1111, 160],
  ]);
});

it("a switch and a slider follow each other if they change the same statement, and only then", () => {
  const labels = (name: string, control: "rules" | "values", position: number) => {
    const { rules = [], values = [] } = lessons.find((l) => l.name === name)?.experiment ?? {};
    const options = { rules, values }[control];
    const changes = options[position] ? choose(options, options[position], []) : [];
    return [chosen(rules, changes)?.label, chosen(values, changes)?.label];
  };
  expect(labels("03-split-vote", "rules", 1)).toEqual(["Paper", "150 ms"]);
  expect(labels("03-split-vote", "values", 2)).toEqual(["Paper", "5 ms"]);
  expect(labels("03-split-vote", "values", 0)).toEqual(["Equal", "0 ms"]);
  expect(labels("08-log-repair", "rules", 1)).toEqual(["Wrong", "2"]);
  expect(labels("08-log-repair", "values", 0)).toEqual(["Paper", "1"]);
});

it("split votes are certain with equal timeouts, and rare with a wide range", () => {
  const percents =
    lessons.find((l) => l.name === "03-split-vote")?.experiment?.values.map((v) => v.percent) ?? [];
  expect(percents[0]).toBe(100);
  expect(percents.at(-1)).toBeLessThan(5);
  expect(percents).toEqual(percents.toSorted((a, b) => b - a));
});

it("lesson URLs resolve in the single-file build", () => {
  expect(pageOf("", "#lessons/07-two-leaders")).toBe("lessons");
  expect(pageOf("", "#lessons/")).toBe("lessons");
});
