import { h } from "preact";
import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { Page } from "../src/engine/raft-page";
import { lessons, sourceOf } from "../src/lessons/lessons";
import {
  formatPlace,
  opening,
  type Place,
  parsePlace,
  placeAfter,
  placeBefore,
} from "../src/lessons/raft/place";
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
    for (const l of lessons.filter((l) => l.track === "cas"))
      expect(sourceOf(l.name), l.name).toMatch(/^goal /m);
  });
});

it("lesson URLs resolve in the single-file build", () => {
  expect(pageOf("", "#lessons/07-leftover")).toBe("lessons");
  expect(pageOf("", "#lessons/")).toBe("lessons");
});

describe("the place in a Raft lesson", () => {
  const pages = Object.values(
    import.meta.glob<Page>("../engine/lessons/*.json", { import: "default", eager: true }),
  );

  it("survives a reload after any clicks, and the main button then leads to the remedy", () => {
    expect(pages).toHaveLength(lessons.filter((l) => l.track === "raft").length);
    for (const page of pages) {
      const reachable = new Map([[formatPlace(opening), opening]]);
      for (const [link, place] of reachable) {
        expect(parsePlace(page, new URLSearchParams(link))).toEqual(place);
        let end = place;
        for (let clicks = 0; clicks < 40; clicks++) end = placeAfter(page, end) ?? end;
        expect([end.phase, page.runs[end.run]?.isRemedy]).toEqual(["named", true]);

        const picks =
          place.phase === "choose" ? page.runs.map((_, run): Place => ({ ...place, run })).slice(1) : [];
        for (const to of [placeAfter(page, place), placeBefore(page, place), ...picks]) {
          if (to) reachable.set(formatPlace(to), to);
        }
      }
    }
  });

  it.each(["", "{", "phase=named", "phase=play&run=9", "phase=play&step=-1", "phase=free&run=1&step=3"])(
    "is the opening for %j",
    (link) => expect(parsePlace(pages[0] as Page, new URLSearchParams(link))).toBe(opening),
  );
});
