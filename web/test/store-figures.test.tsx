import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { Lanes, Row } from "../src/engine/figure";
import { HistoryFigure } from "../src/shared/figure/history";
import { keyLabels } from "../src/shared/figure/key-labels";
import { layOutLanes, leaseOutline } from "../src/shared/figure/lanes-layout";
import { measure, textWidth } from "../src/shared/figure/svg-signs";

const textOf = (row: Row) =>
  renderToString(<HistoryFigure history={{ clients: ["A", "B"], rows: [row] }} />)
    .replace(/<[^>]+>/g, " ")
    .replace(/\s+/g, " ");

describe("history", () => {
  const failed: Row = {
    kind: "write",
    client: "B",
    status: "FAILURE",
    mismatch: { subject: "mod(n)", operator: "=", expected: { text: "7" }, actual: { text: "8" } },
  };

  it("shows expected against actual for a failed compare", () => {
    expect(textOf(failed)).toContain("expected 7 ≠ actual 8 mod(n) no new revision");
  });

  it("shows the revision if the else branch wrote", () => {
    const text = textOf({ ...failed, revision: 9, changes: ["n deleted"] });
    expect(text).toContain("9 n deleted");
    expect(text).not.toContain("no new revision");
  });
});

describe("lanes", () => {
  const crowded: Lanes = {
    start: 0,
    end: 10_000,
    description: "",
    lanes: [{ name: "client A" }, { name: "balance" }],
    arrows: [0, 1, 2, 5, 9].map((s) => ({ at: s * 1000, from: 0, to: 1, labels: ["writes 110", "110"] })),
  };

  it.each([350, 600, 1200])("keeps labels apart and inside a width of %d", (width) => {
    const { arrows, fontSize } = layOutLanes(crowded, width);
    const spans = arrows
      .flatMap(({ x, label }) => {
        if (!label) return [[x, x]];
        const length = textWidth(label.text, fontSize);
        return [label.x > x ? [x, label.x + length] : [label.x - length, x]];
      })
      .flat();
    expect(spans).toEqual([0, ...spans, width].sort((a, b) => a - b).slice(1, -1));
    expect(arrows.at(-1)?.label?.text).toBe("writes 110");
  });

  it("drains a lease and refills it at each keep-alive", () => {
    expect(leaseOutline({ ttl: 4, renewals: [0, 2], to: 6 }, 1)).toEqual([
      [1, 0.75],
      [2, 0.5],
      [2, 1],
      [6, 0],
    ]);
  });
});

describe("key labels", () => {
  const labelsOf = (keys: string[], width: number) => keyLabels(keys, 14, width);
  const services = ["billing", "orders", "payments"].map((name) => `/registry/services/${name}/config`);

  it.each([
    [services],
    [
      ["pods", "jobs"].flatMap((kind) =>
        [1, 2].map((n) => `/registry/${kind}/default/web-${n}/status/current`),
      ),
    ],
    [["demo/printer/694d8a94b2897281", "demo/printer/694de14362897281", "demo/leader"]],
    [["/registry/services/config", "/registry/services/config/backup/services/config"]],
    [["👩‍💻", "👩‍🔬"].map((emoji) => `チーム/メンバー/${emoji}/プロフィール/設定`)],
  ])("tell %j apart", (keys) => {
    for (const width of [105, 160]) {
      const labels = labelsOf(keys, width);
      expect(new Set(labels).size, labels.join(" ")).toBe(keys.length);
      for (const label of labels) expect(measure(label, 14)).toBeLessThan(width + 1);
    }
  });

  it("keep both ends if those differ", () => {
    const locks = ["demo/printer/694d8a94b2897281", "demo/printer/694de143062f7cd5"];
    expect(labelsOf(locks, 160)).toEqual([
      expect.stringMatching(/^demo\/p.*…2897281$/),
      expect.stringMatching(/^demo\/p.*…62f7cd5$/),
    ]);
  });

  it("keep the word that differs, and leave a short key alone", () => {
    expect(labelsOf([...services, "/short"], 160)).toEqual([
      expect.stringMatching(/billing\/config$/),
      expect.stringMatching(/orders\/config$/),
      expect.stringMatching(/payments/),
      "/short",
    ]);
  });
});
