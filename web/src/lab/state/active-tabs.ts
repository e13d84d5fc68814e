import { type Signal, signal } from "@preact/signals";
import { type Tab, type TabGroup, tabGroups, tabsOf } from "./tabs";
import { isViewEnabled, urlParams } from "./url-params";

/** The selected tab of each tabbed panel. A panel starts on its first tab. */
const selectedTabs = Object.fromEntries(tabGroups.map((group) => [group, signal(tabsOf(group)[0])])) as {
  [G in TabGroup]: Signal<Tab<G>>;
};

/** Returns the tabs of the panel `group` that the URL's embed= parameter allows. */
export function visibleTabs<G extends TabGroup>(group: G): Tab<G>[] {
  return tabsOf(group).filter(isViewEnabled);
}

/** The groups that have a visible tab. */
export const visibleGroups = tabGroups.filter((group) => visibleTabs(group).length > 0);

/** The panel that is open in place of the logs. A slide that asks for a tab starts with it open. */
export const openGroup = signal(urlParams.embed ? visibleGroups[0] : undefined);

/** Whether "Many runs" has taken the place of the stage and the panels. */
export const isManyRunsOpen = signal(false);

/** Returns the tab that is on the screen, if a panel is open. */
export function openTab(): Tab | undefined {
  return openGroup.value && activeTab(openGroup.value);
}

/** Returns the selected tab of the panel `group`, or its first visible tab if the selection is hidden. */
export function activeTab<G extends TabGroup>(group: G): Tab<G> | undefined {
  const shown = visibleTabs(group);
  return shown.find((tab) => tab === selectedTabs[group].value) ?? shown[0];
}

/** Opens the panel `group` at `tab`. */
export function selectTab<G extends TabGroup>(group: G, tab: Tab<G>): void {
  (selectedTabs[group] as Signal<Tab>).value = tab;
  isManyRunsOpen.value = false;
  if (visibleGroups.includes(group)) openGroup.value = group;
}

/** Returns the open panel and each panel's selected tab, for autosave. */
export function savedTabs(): Record<string, unknown> {
  const selected = tabGroups.map((group) => [`${group}Tab`, selectedTabs[group].value]);
  return { ...Object.fromEntries(selected), open: openGroup.value };
}

/** Restores what savedTabs has returned, ignoring unknown names. */
export function restoreTabs(saved: Record<string, unknown>): void {
  for (const group of tabGroups) {
    const tab = tabsOf(group).find((t) => t === saved[`${group}Tab`]);
    if (tab) selectTab(group, tab);
  }
  openGroup.value = visibleGroups.find((group) => group === saved.open);
}
