import { describe, expect, it } from "vitest";
import { axisTicks, niceSpan, type Scale, toPixel, toTime } from "../src/lab/timeline/scale";
import { formatTick, formatTime, millisecond as ms, second as s, speeds } from "../src/shared/time";

describe("formatTime", () => {
  it.each([
    [0, "0.000 s"],
    [-5, "0.000 s"],
    [4812 * ms, "4.812 s"],
    [4812 * ms + 999_999, "4.812 s"],
    [59_999 * ms, "59.999 s"],
    [60 * s, "1 min 00.000 s"],
    [123_500 * ms, "2 min 03.500 s"],
  ])("%d", (time, text) => expect(formatTime(time)).toBe(text));
});

describe("formatTick", () => {
  it.each([
    [0, "0 s"],
    [200 * ms, "200 ms"],
    [2500 * ms, "2.5 s"],
    [60 * s, "1 min"],
    [90 * s, "90 s"],
  ])("%d", (time, text) => expect(formatTick(time)).toBe(text));
});

it("offers speeds from slow to fast, each once", () => {
  const values = speeds.map((x) => x.value);
  expect(values).toEqual([...new Set(values)].sort((a, b) => a - b));
});

describe("niceSpan", () => {
  it.each([
    [0, 500 * ms],
    [2 * s, 2 * s],
    [2 * s + 1, 3 * s],
    [4 * s + 1, 5 * s],
    [7 * s, 7.5 * s],
    [11 * s, 15 * s],
    [3600 * s, 4000 * s],
  ])("%d", (head, span) => expect(niceSpan(head)).toBe(span));
});

describe("scale", () => {
  const scale: Scale = { left: 64, right: 1064, from: 0, until: 10 * s };

  it("round-trips between time and pixels", () => {
    for (const time of [0, 1, 4812 * ms, 9 * s, 10 * s]) {
      expect(toTime(scale, toPixel(scale, time), 10 * s)).toBe(time);
    }
  });

  it("stays within the run", () => {
    expect(toTime(scale, -50, 6 * s)).toBe(0);
    expect(toTime(scale, 2000, 6 * s)).toBe(6 * s);
  });

  it("handles an axis without width", () => {
    expect(toTime({ left: 64, right: 10, from: 0, until: s }, 70, s)).toBeLessThanOrEqual(s);
  });

  it.each([200, 366, 1000, 3000])("has well-spaced ticks at %d pixels", (right) => {
    for (const head of [0, 7 * s, 61 * s, 3600 * s]) {
      const span = niceSpan(head);
      const found = axisTicks({ left: 44, right, from: 0, until: span });
      expect(found.length).toBeGreaterThan(1);
      expect(found.length - 1).toBeLessThanOrEqual((right - 44) / 70);
      expect(found[0]).toBe(0);
    }
  });
});
