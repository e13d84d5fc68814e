import { h } from "preact";
import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { Page } from "../src/engine/raft-page";
import { lessons } from "../src/lessons/lessons";
import {
  afterBroken,
  afterKeeping,
  begin,
  fixesOf,
  formatPlace,
  openingOf,
  type Place,
  parsePlace,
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

  it("is numbered without gaps", () => {
    expect(lessons.map((l) => l.number)).toEqual(lessons.map((_, i) => i + 1));
  });
});

it("lesson URLs resolve in the single-file build", () => {
  expect(pageOf("", "#lessons/07-leftover")).toBe("lessons");
  expect(pageOf("", "#lessons/")).toBe("lessons");
  expect(pageOf("", "#learn/bugs")).toBe("learn");
  expect(pageOf("", "#questions/odd")).toBe("questions");
  for (const hash of ["#lab", "#q=odd", "#s=2.abc&at=1s", "#file", "#live=abc"])
    expect(pageOf("", hash)).toBe("lab");
  expect(pageOf("?embed=cluster", "")).toBe("lab");
  expect(pageOf("?utm_source=mail", "#install")).toBe("front");
});

describe("the place in a Raft lesson", () => {
  const pages = Object.values(
    import.meta.glob<Page>("../engine/lessons/*.json", { import: "default", eager: true }),
  );

  it("survives a reload, and only the remedy can be kept", () => {
    expect(pages).toHaveLength(lessons.length);
    for (const page of pages) {
      const atEnd = (place: Place): Place => ({
        ...place,
        moves: page.runs[place.run]?.script ?? place.attack,
      });
      const choice = afterBroken(page, atEnd(openingOf(page)));
      const replays = fixesOf(page).map((fix) => atEnd(begin(page, choice, fix, "replay")));
      const kept = replays.map((place) => afterKeeping(page, place));
      // The remedy faces the attack on each wrong fix before it is named.
      for (const place of kept) if (place.rival) kept.push(afterKeeping(page, place));
      const faced = kept.map((place) => String(place.attack)).concat(String(choice.attack));
      for (const { attack = [] } of page.runs) if (attack.length > 0) expect(faced).toContain(String(attack));
      expect(kept.filter(({ phase }) => phase === "named")).toHaveLength(1);

      for (const place of [openingOf(page), choice, ...replays, ...kept])
        expect(parsePlace(page, new URLSearchParams(formatPlace(place)))).toEqual(place);
    }
  });

  it.each([
    "",
    "{",
    "phase=named&source=you&run=0",
    "phase=run&source=you&run=9",
    "phase=run&source=me&run=0",
    "phase=run&source=you&run=1",
    "phase=run&source=show&run=1&moves=0.7",
  ])("is the opening for %j", (link) => {
    const page = pages[0] as Page;
    expect(parsePlace(page, new URLSearchParams(link))).toEqual(openingOf(page));
  });
});
