import { readFileSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";
import { activeTab, selectTab } from "../src/lab/state/active-tabs";
import { embeddableViews } from "../src/lab/state/tabs";
import { parseUrlParams } from "../src/lab/state/url-params";
import { activePane, captureViewState, restoreViewState } from "../src/lab/state/view-state";

afterEach(() => {
  restoreViewState({ mainTab: "cluster", inspectorTab: "logs", storeTab: "store", pane: "main" });
});

describe("tabs", () => {
  it("are all documented as embeddable views", () => {
    const text = readFileSync(new URL("../../docs/learn/playground.md", import.meta.url), "utf8");
    expect(embeddableViews.filter((part) => !text.includes(`\`${part}\``))).toEqual([]);
  });

  it("can be embedded", () => {
    const { embed } = parseUrlParams("?embed=spacetime,watchers,nonsense", "");
    expect([...(embed ?? [])]).toEqual(["spacetime", "watchers"]);
  });

  it("are restored from the names that browsers have saved", () => {
    restoreViewState({ mainTab: "spacetime", inspectorTab: "disk", storeTab: "watchers", pane: "store" });
    expect([activeTab("main"), activeTab("inspector"), activeTab("store"), activePane.value]).toEqual([
      "spacetime",
      "disk",
      "watchers",
      "store",
    ]);
    expect(captureViewState()).toMatchObject({
      mainTab: "spacetime",
      inspectorTab: "disk",
      storeTab: "watchers",
    });
  });

  it("stay as they are if a saved one is unknown", () => {
    selectTab("main", "scenario");
    restoreViewState({ mainTab: "lessons", inspectorTab: 7, pane: "toString" });
    expect([activeTab("main"), activeTab("inspector"), activePane.value]).toEqual([
      "scenario",
      "logs",
      "main",
    ]);
  });
});
