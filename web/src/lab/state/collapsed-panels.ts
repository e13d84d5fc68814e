import { signal } from "@preact/signals";
import { readSetting, writeSetting } from "../../shared/storage";
import { singlePane } from "../../shared/theme";
import { urlParams } from "./url-params";

/** The panels that can be collapsed. These names are stored in localStorage; "story" is the event log. */
export const collapsiblePanels = ["story", "inspector", "store", "console", "timeline"] as const;

export type CollapsiblePanel = (typeof collapsiblePanels)[number];

/** The localStorage key that records which panels the user has collapsed or expanded. */
const storageKey = "castaway.folds";

/** The panels that the user has explicitly collapsed (true) or expanded (false). */
const overrides = signal(loadOverrides());

/** The window height, in pixels, below which a panel is collapsed by default. */
const minWindowHeights: Partial<Record<CollapsiblePanel, number>> = { timeline: 1000, store: 780 };

/** The current height of the window in pixels; Infinity outside a browser. */
const windowHeight = signal(Infinity);

if (typeof window !== "undefined") {
  const measure = () => {
    windowHeight.value = innerHeight;
  };
  addEventListener("resize", measure);
  measure();
}

/** Reads from localStorage which panels the user has collapsed (true) or expanded (false). */
function loadOverrides(): ReadonlyMap<CollapsiblePanel, boolean> {
  const tokens = new Set((readSetting(storageKey) ?? "").split(" "));
  return new Map(
    collapsiblePanels.flatMap((p) =>
      [true, false].filter((f) => tokens.has(formatOverride(p, f))).map((f) => [p, f]),
    ),
  );
}

/** Encodes a panel's collapsed state for localStorage, such as "timeline:1". */
function formatOverride(panel: CollapsiblePanel, collapsed: boolean): string {
  return `${panel}:${collapsed ? 1 : 0}`;
}

/** Whether panels can be collapsed. False if the page is embedded, or shows only one panel at a time. */
export function canCollapse(): boolean {
  return !singlePane.value && !urlParams.embed;
}

/** The height, in pixels, below which an embedded lab collapses the timeline. */
const minEmbedHeight = 500;

/** Whether `panel` is collapsed: by the user's choice or, by default, because the window is too short. */
export function isCollapsed(panel: CollapsiblePanel): boolean {
  if (urlParams.embed) return panel === "timeline" && windowHeight.value < minEmbedHeight;
  return canCollapse() && (overrides.value.get(panel) ?? windowHeight.value < (minWindowHeights[panel] ?? 0));
}

/** Collapses or expands `panel`, and saves the choice in localStorage. */
export function setCollapsed(panel: CollapsiblePanel, collapsed: boolean): void {
  if (collapsed === isCollapsed(panel)) return;
  overrides.value = new Map(overrides.value).set(panel, collapsed);
  writeSetting(storageKey, [...overrides.value].map(([p, f]) => formatOverride(p, f)).join(" "));
}
