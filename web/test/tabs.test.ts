import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { activeTab, openTab, selectTab } from "../src/lab/state/active-tabs";
import { exampleSummary, featuredExamples, searchExamples } from "../src/lab/state/examples";
import { embeddableViews } from "../src/lab/state/tabs";
import { parseUrlParams } from "../src/lab/state/url-params";
import { captureViewState, restoreViewState } from "../src/lab/state/view-state";

describe("tabs", () => {
  it("are all documented as embeddable views", () => {
    const text = readFileSync(new URL("../../docs/learn/playground.md", import.meta.url), "utf8");
    expect(embeddableViews).not.toEqual([]);
    expect(embeddableViews.filter((part) => !text.includes(`\`${part}\``))).toEqual([]);
  });

  it("can be embedded", () => {
    const { embed } = parseUrlParams("?embed=spacetime,watchers,nonsense", "");
    expect(embed).toEqual(new Set(["spacetime", "watchers"]));
  });

  it("are restored from the names that browsers have saved", () => {
    const saved = { timeTab: "events", membersTab: "disk", storeTab: "watchers", open: "members" };
    restoreViewState(saved);
    expect([activeTab("time"), activeTab("store"), openTab()]).toEqual(["events", "watchers", "disk"]);
    expect(captureViewState()).toMatchObject(saved);
  });

  it("ignore saved names that are unknown", () => {
    selectTab("time", "history");
    restoreViewState({ timeTab: "lessons", storeTab: 7, open: "toString" });
    expect([activeTab("time"), openTab()]).toEqual(["history", undefined]);
  });
});

describe("examples", () => {
  it("that the menu names all exist", () => expect(featuredExamples).toHaveLength(15));

  it("are found by name first, and then by their text", () => {
    const names = searchExamples("Stale READ").map((s) => s.name);
    expect(names[0]).toBe("stale-read");
    expect(names.length).toBeGreaterThan(1);
    expect(names).not.toContain("cas-counter");
  });

  it("are summarized by their first sentence", () => {
    expect(exampleSummary("castaway 1\n# Two\n# lines. More.\nrun 1s\n# Later.\n")).toBe("Two lines.");
  });
});
