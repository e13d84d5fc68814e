import { type Signal, signal } from "@preact/signals";
import { type Tab, type TabGroup, tabGroups, tabsOf } from "./tabs";
import { isViewEnabled } from "./url-params";

/** The selected tab of each tabbed panel. A panel starts on its first tab. */
const selectedTabs = Object.fromEntries(tabGroups.map((group) => [group, signal(tabsOf(group)[0])])) as {
  [G in TabGroup]: Signal<Tab<G>>;
};

/** Returns the tabs of the panel `group` that the URL's embed= and hide= parameters allow. */
export function visibleTabs<G extends TabGroup>(group: G): Tab<G>[] {
  return tabsOf(group).filter(isViewEnabled);
}

/** Returns the selected tab of the panel `group`, or its first visible tab if the selection is hidden. */
export function activeTab<G extends TabGroup>(group: G): Tab<G> | undefined {
  const shown = visibleTabs(group);
  return shown.find((tab) => tab === selectedTabs[group].value) ?? shown[0];
}

/** Switches the panel `group` to `tab`. */
export function selectTab<G extends TabGroup>(group: G, tab: Tab<G>): void {
  (selectedTabs[group] as Signal<Tab>).value = tab;
}

/**
 * Returns each panel's selected tab for autosave, under the keys "mainTab", "inspectorTab" and "storeTab".
 */
export function savedTabs(): Record<string, unknown> {
  return Object.fromEntries(tabGroups.map((group) => [`${group}Tab`, selectedTabs[group].value]));
}

/** Selects each panel's tab from the autosaved UI state `saved`, ignoring unknown tab names. */
export function restoreTabs(saved: Record<string, unknown>): void {
  for (const group of tabGroups) {
    const tab = tabsOf(group).find((t) => t === saved[`${group}Tab`]);
    if (tab) selectTab(group, tab);
  }
}
