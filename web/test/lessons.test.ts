import { h } from "preact";
import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { ClientState } from "../src/engine/types";
import { layOutLesson } from "../src/lessons/layout";
import { lessons, scenarioOf } from "../src/lessons/lessons";
import { Prose } from "../src/lessons/prose";
import { responseLabel } from "../src/lessons/responses";
import type { Block } from "../src/lessons/text-types";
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

  it("is there for all sixteen, with a scenario", () => {
    expect(lessons.map((l) => l.number)).toEqual(Array.from({ length: 16 }, (_, i) => i + 1));
    for (const l of lessons) expect(scenarioOf(l.name), l.name).toMatch(/^goal /m);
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

describe("a client's label", () => {
  const client = (state: Partial<ClientState>): ClientState => ({
    name: "A",
    member: 1,
    request: "",
    since: 0,
    serializable: false,
    outcome: "pending",
    response: "",
    paused: false,
    ...state,
  });

  it("shows the response, or that it is overdue", () => {
    const at = (state: Partial<ClientState>, now = 0) => responseLabel(client(state), now)?.text;
    expect(at({})).toBeUndefined();
    expect(at({ request: "put x 1" }, 50e6)).toBeUndefined();
    expect(at({ request: "put x 1" }, 200e6)).toBe("no response");
    expect(at({ outcome: "unknown", response: "unknown: timeout" })).toBe("no response");
    expect(at({ outcome: "succeeded", response: "x=1 (revision 2)" })).toBe("x = 1");
    expect(at({ outcome: "succeeded", response: "SUCCESS: OK (revision 3)" })).toBe("OK");
    expect(at({ outcome: "failed", response: "FAILURE: n=6 (revision 3)" })).toBe("no: n = 6");
  });
});

it("lesson URLs resolve in the single-file build", () => {
  expect(pageOf("", "#lessons/04-two-leaders")).toBe("lessons");
  expect(pageOf("", "#lessons/")).toBe("lessons");
});
