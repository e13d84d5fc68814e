import { expect, test } from "vitest";
import { type LogRow, layOutPartitions, visibleIndexes } from "../src/shared/figure/logs-layout";

/** Returns the row of member `id`, with the entries `first` to `last`. */
function row(id: number, first = 1, last = 0): LogRow {
  const log = Array.from({ length: last - first + 1 }, (_, i) => ({ index: first + i, term: 1 }));
  return { id, name: `S${id}`, log };
}

test("at most seven indexes are visible, and the focus is one of them", () => {
  expect(visibleIndexes([row(1, 1, 2)], undefined, 4)).toEqual([1, 2, 3, 4]);
  expect(visibleIndexes([row(1, 1, 12), row(2)], undefined, 4)).toEqual([6, 7, 8, 9, 10, 11, 12]);
  expect(visibleIndexes([row(1, 1, 12)], 5, 4)).toEqual([2, 3, 4, 5, 6, 7, 8]);
});

test("entries that the frame omits are not shown as absent", () => {
  expect(visibleIndexes([row(1, 20, 31)], 21, 4)[0]).toBe(20);
  expect(visibleIndexes([{ ...row(1, 4, 5), snapshotIndex: 3 }], undefined, 4)[0]).toBe(1);
});

test("a partition is a line only where it separates all rows above from all below", () => {
  const rows = [row(1), row(2), row(3)];
  const both = (a: number, b: number) => [
    { from: a, to: b },
    { from: b, to: a },
  ];
  const layOut = (...pairs: [number, number][]) =>
    layOutPartitions(
      rows,
      pairs.flatMap(([a, b]) => both(a, b)),
    );
  expect(layOut([1, 2], [1, 3])).toEqual({ lines: [1], notes: ["isolated", "", ""] });
  expect(layOut([1, 2], [2, 3])).toEqual({ lines: [], notes: ["", "isolated", ""] });
  expect(layOut([1, 3])).toEqual({ lines: [], notes: ["no longer reaches S3", "", "no longer reaches S1"] });
  expect(layOutPartitions(rows, [{ from: 1, to: 2 }]).notes).toEqual(["no longer reaches S2", "", ""]);
});
