import { type Signal, signal } from "@preact/signals";
import { type Group, groups, type Tab, tabsOf } from "./tabs";
import { shows } from "./url-params";

/** The selected tab of each group, initially its first. */
const selected = Object.fromEntries(groups.map((group) => [group, signal(tabsOf(group)[0])])) as {
  [G in Group]: Signal<Tab<G>>;
};

/** The tabs of a group that this page shows. An embedded page may show only some. */
export function shownTabs<G extends Group>(group: G): Tab<G>[] {
  return tabsOf(group).filter(shows);
}

/** Returns the selected tab of a group, or the first visible one if that tab is hidden. */
export function openTab<G extends Group>(group: G): Tab<G> | undefined {
  const shown = shownTabs(group);
  return shown.find((tab) => tab === selected[group].value) ?? shown[0];
}

export function selectTab<G extends Group>(group: G, tab: Tab<G>): void {
  (selected[group] as Signal<Tab>).value = tab;
}

/** Returns the selected tabs under their keys in a saved visit: "mainTab", "inspectorTab", "storeTab". */
export function savedTabs(): Record<string, unknown> {
  return Object.fromEntries(groups.map((group) => [`${group}Tab`, selected[group].value]));
}

/** Restores saved tabs. Unknown ones are ignored. */
export function restoreTabs(saved: Record<string, unknown>): void {
  for (const group of groups) {
    const tab = tabsOf(group).find((t) => t === saved[`${group}Tab`]);
    if (tab) selectTab(group, tab);
  }
}
