import { signal } from "@preact/signals";
import { store, stored } from "../../shared/storage";
import { single } from "../../shared/theme";
import { address } from "./url-params";

/** The panels that can be collapsed. These names are stored in localStorage; "story" is the event log. */
export const foldable = ["story", "inspector", "store", "console", "timeline"] as const;

export type Foldable = (typeof foldable)[number];

const key = "castaway.folds";

/** The panels that the user has explicitly collapsed (true) or expanded (false). */
const chosen = signal(saved());

/** The window height, in pixels, below which a panel is collapsed by default. */
const needs: Partial<Record<Foldable, number>> = { timeline: 1000, store: 780 };

const height = signal(Infinity);

if (typeof window !== "undefined") {
  const measure = () => {
    height.value = innerHeight;
  };
  addEventListener("resize", measure);
  measure();
}

/** Parses the stored overrides, such as "story:1 timeline:0". Unknown tokens are ignored. */
function saved(): ReadonlyMap<Foldable, boolean> {
  const words = new Set((stored(key) ?? "").split(" "));
  return new Map(
    foldable.flatMap((p) => [true, false].filter((f) => words.has(word(p, f))).map((f) => [p, f])),
  );
}

function word(panel: Foldable, folded: boolean): string {
  return `${panel}:${folded ? 1 : 0}`;
}

/** Whether panels can be collapsed. They can't in single-pane mode or when embedded. */
export function mayFold(): boolean {
  return !single.value && !address.embed;
}

/** The height, in pixels, below which an embedded lab collapses the timeline. */
const lowSlide = 500;

/**
 * Whether a panel shows only its title, or the timeline only one track. The default depends on the window
 * height.
 */
export function isFolded(panel: Foldable): boolean {
  if (address.embed) return panel === "timeline" && height.value < lowSlide;
  return mayFold() && (chosen.value.get(panel) ?? height.value < (needs[panel] ?? 0));
}

export function fold(panel: Foldable, folded: boolean): void {
  if (folded === isFolded(panel)) return;
  chosen.value = new Map(chosen.value).set(panel, folded);
  store(key, [...chosen.value].map(([p, f]) => word(p, f)).join(" "));
}
