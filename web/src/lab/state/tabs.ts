/**
 * The titles of the lab's tabs, by group and in display order. Types, labels, the saved view state and the
 * embeddable views all derive from this list. CONTRIBUTING.md describes how to add a tab.
 */
export const tabs = {
  main: { cluster: "Cluster", spacetime: "Space-time", scenario: "Scenario" },
  inspector: { logs: "Logs", state: "Raft state", disk: "Disk" },
  store: { store: "Store", leases: "Leases", watchers: "Watchers" },
} as const;

export type TabGroup = keyof typeof tabs;

type TabsByGroup = { [G in TabGroup]: Extract<keyof (typeof tabs)[G], string> };

/** A tab of a group, or of any group. */
export type Tab<G extends TabGroup = TabGroup> = TabsByGroup[G];

export const tabGroups = Object.keys(tabs) as TabGroup[];

export function tabsOf<G extends TabGroup>(group: G): Tab<G>[] {
  return Object.keys(tabs[group]) as Tab<G>[];
}

/** The values of the embed parameter: all tabs, and the views that have no tab. */
export const embeddableViews = [
  ...tabGroups.flatMap((group) => tabsOf(group)),
  "timeline",
  "console",
  "verdict",
] as const;

export type EmbeddableView = (typeof embeddableViews)[number];

/** The panes of single-pane mode, in the order of their buttons. The keys are stored in saved visits. */
export const panes = {
  main: "Cluster",
  timeline: "Timeline",
  inside: "Logs",
  store: "Store",
  console: "Console",
} as const;

export type Pane = keyof typeof panes;
