import { describe, expect, it } from "vitest";
import {
  blockedPairs,
  partitionBoundary,
  partitionLabel,
  partitionSides,
} from "../src/lab/stage/partition-geometry";
import { layOutRing, memberAt } from "../src/lab/stage/ring-layout";
import { memberPosition } from "../src/shared/figure/layout";
import { messageProgress } from "../src/shared/geometry";

const sizes: [number, number][] = [
  [640, 470],
  [366, 430],
  [1200, 800],
  [688, 208],
  [1000, 208],
  [300, 260],
  [300, 400],
  [500, 260],
];
const counts = [1, 2, 3, 4, 5, 6, 7, 8, 9];
const cases = sizes.flatMap(([w, h]) => counts.map((n): [number, number, number] => [n, w, h]));

describe.each(cases)("%d members on %d × %d", (count, width, height) => {
  const all = counts.slice(0, count);
  const r = layOutRing(all, 4, width, height);

  it("keeps members on the stage", () => {
    for (const m of all) {
      const { x, y } = memberPosition(r, m);
      expect(x - r.radius).toBeGreaterThanOrEqual(0);
      expect(x + r.radius).toBeLessThanOrEqual(width);
      expect(memberAt(r, { x: x + r.radius, y })).toBe(m);
      expect(y - r.radius).toBeGreaterThanOrEqual(0);
      expect(y + r.radius).toBeLessThanOrEqual(height);
    }
  });

  it("keeps members apart", () => {
    for (const a of all) {
      for (const b of all.filter((other) => other > a)) {
        const [p, q] = [memberPosition(r, a), memberPosition(r, b)];
        expect(Math.hypot(p.x - q.x, p.y - q.y)).toBeGreaterThan(2 * r.radius);
      }
    }
  });

  it("keeps clients on the stage, and off the members", () => {
    expect(r.clients).not.toEqual([]);
    for (const client of r.clients) {
      expect(client.x > 0 && client.x < width && client.y > 0 && client.y < height).toBe(true);
      expect(memberAt(r, client)).toBe(0);
    }
  });
});

describe("progress", () => {
  const message = { sent: 100, arrives: 200, lost: false };

  it.each([
    [0, 0],
    [100, 0],
    [150, 0.5],
    [175, 0.75],
    [200, 1],
    [900, 1],
  ])("at %d", (now, part) => expect(messageProgress(message, now)).toBe(part));

  it("stops a lost message halfway", () => {
    expect(messageProgress({ ...message, lost: true }, 140)).toBeCloseTo(0.4);
    expect(messageProgress({ ...message, lost: true }, 190)).toBe(0.5);
  });

  it("handles zero latency", () => {
    expect(messageProgress({ sent: 100, arrives: 100, lost: false }, 100)).toBe(1);
  });
});

/** Returns the blocked links of a two-way partition between left and right. */
function partition(left: number[], right: number[]) {
  return left.flatMap((a) =>
    right.flatMap((b) => [
      { from: a, to: b },
      { from: b, to: a },
    ]),
  );
}

describe("partitions", () => {
  const members = [1, 2, 3, 4, 5];
  const name = (m: number) => `S${m}`;

  it("merge both directions of a link", () => {
    expect(blockedPairs([{ from: 2, to: 1 }])).toEqual([{ a: 1, b: 2, direction: "ba" }]);
    expect(blockedPairs(partition([2], [1]))).toEqual([{ a: 1, b: 2, direction: "both" }]);
  });

  it("are labelled with their sides", () => {
    const links = blockedPairs(partition([1], [2, 3, 4, 5]));
    expect(partitionLabel(partitionSides(members, links), links, name)).toBe("S1 | S2 S3 S4 S5");
  });

  it("can have three sides", () => {
    const links = blockedPairs([...partition([1], members.slice(1)), ...partition([2, 3], [4, 5])]);
    expect(partitionSides(members, links)).toEqual([[1], [2, 3], [4, 5]]);
  });

  it("have no sides if they are partial", () => {
    const links = blockedPairs(partition([1], [2]));
    expect(partitionSides(members, links)).toBeNull();
    expect(partitionLabel(null, links, name)).toBe("S1 | S2");
  });

  it("have no sides if they are one-way", () => {
    const links = blockedPairs([{ from: 1, to: 2 }]);
    expect(partitionSides([1, 2], links)).toBeNull();
    expect(partitionLabel(null, links, name)).toBe("S1 → S2");
  });

  it("are labelled with the number of links if they are partial", () => {
    const links = blockedPairs([...partition([1], [2]), ...partition([3], [4])]);
    expect(partitionLabel(partitionSides(members, links), links, name)).toBe("2 links");
  });

  it("are drawn around neighbours, also across the ring's beginning", () => {
    const r = layOutRing(members, 4, 640, 470);
    expect(partitionBoundary(r, [1])).not.toBeNull();
    expect(partitionBoundary(r, [1, 2])).not.toBeNull();
    expect(partitionBoundary(r, [1, 4])).toBeNull();
    expect(r.clockwise).toEqual([1, 3, 5, 4, 2]);
  });

  it.each(counts.slice(1))("are drawn between every member and the rest of %d", (count) => {
    const r = layOutRing(counts.slice(0, count), 4, 640, 470);
    for (let m = 1; m <= count; m++) {
      const curve = partitionBoundary(r, [m]);
      const through = curve && {
        x: (curve[0].x + 2 * curve[1].x + curve[2].x) / 4,
        y: (curve[0].y + 2 * curve[1].y + curve[2].y) / 4,
      };
      const distance = through
        ? Math.hypot(through.x - memberPosition(r, m).x, through.y - memberPosition(r, m).y)
        : 0;
      expect(distance).toBeGreaterThan(r.radius * 0.9);
    }
  });
});
