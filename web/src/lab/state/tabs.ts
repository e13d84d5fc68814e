/**
 * The titles of the lab's tabs, by group and in display order. Types, labels, the saved view state and the
 * embeddable views all derive from this list. CONTRIBUTING.md describes how to add a tab.
 */
export const tabs = {
  main: { cluster: "Cluster", spacetime: "Space-time", scenario: "Scenario" },
  inspector: { logs: "Logs", state: "Raft state", disk: "Disk" },
  store: { store: "Store", leases: "Leases", watchers: "Watchers" },
} as const;

/** The name of a panel that has tabs. */
export type TabGroup = keyof typeof tabs;

/** Maps each tabbed panel to the union of its tab names. */
type TabsByGroup = { [G in TabGroup]: Extract<keyof (typeof tabs)[G], string> };

/** The name of a tab in panel G, or in any panel if G is omitted. */
export type Tab<G extends TabGroup = TabGroup> = TabsByGroup[G];

/** The names of all panels that have tabs. */
export const tabGroups = Object.keys(tabs) as TabGroup[];

/** Returns the names of the tabs of the panel `group`, in display order. */
export function tabsOf<G extends TabGroup>(group: G): Tab<G>[] {
  return Object.keys(tabs[group]) as Tab<G>[];
}

/** The views that the ?embed= URL parameter can select: all tabs, and the panels without tabs. */
export const embeddableViews = [
  ...tabGroups.flatMap((group) => tabsOf(group)),
  "timeline",
  "console",
  "verdict",
] as const;

/** A part of the lab that the ?embed= URL parameter can select. */
export type EmbeddableView = (typeof embeddableViews)[number];

/**
 * The titles of the panes that phones and the presenter theme show one at a time, in button order. The keys
 * are persisted in browser storage.
 */
export const panes = {
  main: "Cluster",
  timeline: "Timeline",
  inside: "Logs",
  store: "Store",
  console: "Console",
} as const;

/** A section of the lab that fills the screen on phones and in the presenter theme. */
export type Pane = keyof typeof panes;
