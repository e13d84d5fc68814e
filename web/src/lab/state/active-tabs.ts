import { type Signal, signal } from "@preact/signals";
import { type Tab, type TabGroup, tabGroups, tabsOf } from "./tabs";
import { isViewEnabled } from "./url-params";

/** The selected tab of each group, initially its first. */
const selectedTabs = Object.fromEntries(tabGroups.map((group) => [group, signal(tabsOf(group)[0])])) as {
  [G in TabGroup]: Signal<Tab<G>>;
};

/** The tabs of a group that this page shows. An embedded page may show only some. */
export function visibleTabs<G extends TabGroup>(group: G): Tab<G>[] {
  return tabsOf(group).filter(isViewEnabled);
}

/** Returns the selected tab of a group, or the first visible one if that tab is hidden. */
export function activeTab<G extends TabGroup>(group: G): Tab<G> | undefined {
  const shown = visibleTabs(group);
  return shown.find((tab) => tab === selectedTabs[group].value) ?? shown[0];
}

export function selectTab<G extends TabGroup>(group: G, tab: Tab<G>): void {
  (selectedTabs[group] as Signal<Tab>).value = tab;
}

/**
 * Returns each panel's selected tab for autosave, under the keys "mainTab", "inspectorTab" and "storeTab".
 */
export function savedTabs(): Record<string, unknown> {
  return Object.fromEntries(tabGroups.map((group) => [`${group}Tab`, selectedTabs[group].value]));
}

/** Restores saved tabs. Unknown ones are ignored. */
export function restoreTabs(saved: Record<string, unknown>): void {
  for (const group of tabGroups) {
    const tab = tabsOf(group).find((t) => t === saved[`${group}Tab`]);
    if (tab) selectTab(group, tab);
  }
}
