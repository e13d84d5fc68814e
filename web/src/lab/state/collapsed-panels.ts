import { signal } from "@preact/signals";
import { store, stored } from "../../shared/storage";
import { single } from "../../shared/theme";
import { address } from "./url-params";

/** The panels that can be folded, so that the cluster has more room. */
export const foldable = ["story", "inspector", "store", "console", "timeline"] as const;

export type Foldable = (typeof foldable)[number];

const key = "castaway.folds";

/** The panels that the person has folded or opened. */
const chosen = signal(saved());

/** The heights of windows, in pixels, in which there is no room for some panels. */
const needs: Partial<Record<Foldable, number>> = { timeline: 1000, store: 780 };

const height = signal(Infinity);

if (typeof window !== "undefined") {
  const measure = () => {
    height.value = innerHeight;
  };
  addEventListener("resize", measure);
  measure();
}

/** The saved choices, as in "story:1 timeline:0". Others are ignored. */
function saved(): ReadonlyMap<Foldable, boolean> {
  const words = new Set((stored(key) ?? "").split(" "));
  return new Map(
    foldable.flatMap((p) => [true, false].filter((f) => words.has(word(p, f))).map((f) => [p, f])),
  );
}

function word(panel: Foldable, folded: boolean): string {
  return `${panel}:${folded ? 1 : 0}`;
}

/** Whether panels can be folded: not if the page shows one part at a time, or only some. */
export function mayFold(): boolean {
  return !single.value && !address.embed;
}

/** The height of an embedded page, in pixels, in which there is no room for the whole timeline. */
const lowSlide = 500;

/** Whether only the title of a panel is shown, or one track of the timeline. Until the person decides, the height of the window does. */
export function isFolded(panel: Foldable): boolean {
  if (address.embed) return panel === "timeline" && height.value < lowSlide;
  return mayFold() && (chosen.value.get(panel) ?? height.value < (needs[panel] ?? 0));
}

export function fold(panel: Foldable, folded: boolean): void {
  if (folded === isFolded(panel)) return;
  chosen.value = new Map(chosen.value).set(panel, folded);
  store(key, [...chosen.value].map(([p, f]) => word(p, f)).join(" "));
}
