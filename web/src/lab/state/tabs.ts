/**
 * The tabs of the page, by group and in the order in which they appear, with their titles. Types, labels, saved choices and
 * the parts of an embedded page all follow from this list. CONTRIBUTING.md describes how to add a tab.
 */
export const tabs = {
  main: { cluster: "Cluster", spacetime: "Space-time", scenario: "Scenario" },
  inspector: { logs: "Logs", state: "Raft state", disk: "Disk" },
  store: { store: "Store", leases: "Leases", watchers: "Watchers" },
} as const;

export type Group = keyof typeof tabs;

type TabsByGroup = { [G in Group]: Extract<keyof (typeof tabs)[G], string> };

/** A tab of a group, or of any group. */
export type Tab<G extends Group = Group> = TabsByGroup[G];

export const groups = Object.keys(tabs) as Group[];

export function tabsOf<G extends Group>(group: G): Tab<G>[] {
  return Object.keys(tabs[group]) as Tab<G>[];
}

/** The parts of the page that can be embedded: all tabs, and the parts without tabs. */
export const parts = [...groups.flatMap((group) => tabsOf(group)), "timeline", "console", "verdict"] as const;

export type Part = (typeof parts)[number];

/** The parts of which a phone and the presenter theme show one at a time, in the order of the buttons. */
export const panes = {
  main: "Cluster",
  timeline: "Timeline",
  inside: "Logs",
  store: "Store",
  console: "Console",
} as const;

export type Pane = keyof typeof panes;
