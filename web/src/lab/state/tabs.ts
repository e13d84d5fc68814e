/**
 * The titles of the lab's tabs, by group and in display order. Types, labels, the saved view state and the
 * embeddable views all derive from this list. docs/internals/extending.md describes how to add a tab.
 */
export const tabs = {
  scenario: { scenario: "Scenario" },
  members: { state: "Raft state", disk: "Disk", membership: "Cluster and clients" },
  store: { store: "Keys", leases: "Leases", watchers: "Watchers" },
  time: { spacetime: "Diagram", history: "History", events: "Events", messages: "Messages" },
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
  "cluster",
  "logs",
  "timeline",
  "console",
  "verdict",
] as const;

/** A part of the lab that the ?embed= URL parameter can select. */
export type EmbeddableView = (typeof embeddableViews)[number];

/** The title of each group's button at the bottom of the lab, and what the group contains. */
export const groupLabels: Record<TabGroup, [title: string, contents: string]> = {
  scenario: ["Scenario", "examples, bugs, share"],
  members: ["Members", "Raft state, disk, clients"],
  store: ["Store", "keys, leases, watchers"],
  time: ["Space-time", "speed, messages, events"],
};
