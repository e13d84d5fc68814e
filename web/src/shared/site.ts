import { isSingleFile } from "../engine/load";

/** The pages of the site. */
export type Page = "front" | "lab" | "bugs" | "lessons";

/** The option that leaves nothing of a page but its figure with what belongs to it, for slides and other pages. */
const figureOnly = "?figure";

/**
 * The page that an address without a name asks for. Runs and other options in it are those of the lab, which was the only
 * page once.
 */
export function pageOf(search: string, hash: string): Page {
  if (hash.startsWith("#bugs")) return "bugs";
  if (hash.startsWith("#lessons")) return "lessons";
  const plain = search === "" || search === figureOnly;
  return plain && (hash === "" || hash === "#" || hash === "#test") ? "front" : "lab";
}

/** The page that this address asks for, unless its name says it. */
export const page: Page = typeof location === "undefined" ? "front" : pageOf(location.search, location.hash);

/** The bug or lesson whose own page this is, if it is one. These pages are in folders; see build/subpages.ts. */
function ownPart(): string | undefined {
  return typeof document === "undefined" ? undefined : document.documentElement.dataset.part;
}

/** The bug or lesson that the address names, "" for none. */
export function partOf(of: Page): string {
  return ownPart() ?? location.hash.replace("#", "").replace(`${of}/`, "");
}

/** The address of a page, or of a part of it: a run in the lab, a bug's story, a lesson, a section of the front page. */
export function addressOf(to: Page, part = ""): string {
  const hasParts = to === "bugs" || to === "lessons";
  if (isSingleFile()) return hasParts ? `#${to}/${part}` : `#${part || (to === "lab" ? "lab" : "")}`;
  const top = ownPart() ? "../" : "./";
  // The development server has no pages of single bugs and lessons.
  if (hasParts && part && import.meta.env.PROD) return `${top}${to}/${part}.html`;
  return `${top}${to === "front" ? "" : `${to}.html`}${part && `#${part}`}`;
}

/** The element that a page fills. */
export function root(): HTMLElement {
  const element = document.getElementById("app");
  if (!element) throw new Error("the page has no element for its contents");
  return element;
}

/** Leaves nothing of the page but the figure, if its address says so. */
export function applyFigureOnly(): void {
  document.documentElement.toggleAttribute("data-figure", location.search === figureOnly);
}

/** The line that shows the figure of this page in another one. */
export function iframeOf(title: string): string {
  const url = new URL(location.href);
  url.search = figureOnly;
  if (url.hash === "#test") url.hash = "";
  return `<iframe src="${url.href}" title="${title}" width="960" height="600" style="border: 0"></iframe>`;
}
