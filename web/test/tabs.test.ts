import { readFileSync } from "node:fs";
import { afterEach, describe, expect, it } from "vitest";
import { openTab, selectTab } from "../src/lab/state/active-tabs";
import { parts } from "../src/lab/state/tabs";
import { readAddress } from "../src/lab/state/url-params";
import { choices, choose, pane } from "../src/lab/state/view-state";

afterEach(() => {
  choose({ mainTab: "cluster", inspectorTab: "logs", storeTab: "store", pane: "main" });
});

describe("tabs", () => {
  it("are all described as parts for slides", () => {
    const text = readFileSync(new URL("../../docs/learn/playground.md", import.meta.url), "utf8");
    expect(parts.filter((part) => !text.includes(`\`${part}\``))).toEqual([]);
  });

  it("can be embedded", () => {
    const { embed } = readAddress("?embed=spacetime,watchers,nonsense", "");
    expect([...(embed ?? [])]).toEqual(["spacetime", "watchers"]);
  });

  it("are restored from the names that browsers have saved", () => {
    choose({ mainTab: "spacetime", inspectorTab: "disk", storeTab: "watchers", pane: "store" });
    expect([openTab("main"), openTab("inspector"), openTab("store"), pane.value]).toEqual([
      "spacetime",
      "disk",
      "watchers",
      "store",
    ]);
    expect(choices()).toMatchObject({ mainTab: "spacetime", inspectorTab: "disk", storeTab: "watchers" });
  });

  it("stay as they are if a saved one is unknown", () => {
    selectTab("main", "scenario");
    choose({ mainTab: "lessons", inspectorTab: 7, pane: "toString" });
    expect([openTab("main"), openTab("inspector"), pane.value]).toEqual(["scenario", "logs", "main"]);
  });
});
