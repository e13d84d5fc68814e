import { isSingleFile } from "../engine/load";
import { labFragment } from "./lab-fragment";

/** The pages of the site. */
export type Page = "front" | "lab" | "learn" | "questions" | "bugs" | "lessons" | "logs" | "terminal";

/** The query string that hides everything but a page's figure, for embedding. */
const figureOnlyQuery = "?figure";

/** The parameters that the lab takes from a query. lab/url-params.ts parses them. */
const labParams = ["embed", "at", "keys", "hide", "goal", "stage", "measure", "seeds"];

/**
 * Whether a URL's query (`search`) or fragment (`hash`) is meant for the lab. A section's name isn't, and neither is a
 * tracking parameter that another site has added.
 */
export function isLabAddress(search: string, hash: string): boolean {
  const query = new URLSearchParams(search);
  return labFragment.test(hash) || labParams.some((name) => query.has(name));
}

/**
 * Returns the page that a URL's query and fragment select. A run's link can follow the address of the site or of the
 * single file, so this sends it to the lab.
 */
export function pageOf(search: string, hash: string): Page {
  const pages = ["bugs", "learn", "lessons", "logs", "questions", "terminal"] as const;
  const named = pages.find((page) => hash.startsWith(`#${page}`));
  return named ?? (isLabAddress(search, hash) ? "lab" : "front");
}

/** The page that the current URL's query and fragment refer to. */
export const currentPage: Page =
  typeof location === "undefined" ? "front" : pageOf(location.search, location.hash);

/** Returns the name of the bug, the lesson or the question if this is its prerendered page; see build/subpages.ts. */
export function prerenderedSubpage(): string | undefined {
  return typeof document === "undefined" ? undefined : document.documentElement.dataset.part;
}

/** Returns the name of the bug, lesson, or question in the current URL, "" for none. */
export function currentSubpage(page: Page): string {
  return prerenderedSubpage() ?? location.hash.replace("#", "").replace(RegExp(`^${page}(/|$)`), "");
}

/** Returns the URL of a page, or of an item on it: a run, a bug, a lesson, a question, or a section. */
export function pageUrl(to: Page, item = ""): string {
  const hasSubpages = to === "bugs" || to === "lessons" || to === "questions";
  if (isSingleFile()) {
    return to === "front" || to === "lab" ? `#${item || (to === "lab" ? "lab" : "")}` : `#${to}/${item}`;
  }
  const base = prerenderedSubpage() ? "../" : "./";
  // The development server does not generate pages for individual bugs, lessons, and questions.
  if (hasSubpages && item && import.meta.env.PROD) return `${base}${to}/${item}.html`;
  return `${base}${to === "front" ? "" : `${to}.html`}${item && `#${item}`}`;
}

/** Returns the URL for a link in a lesson's Markdown. A link to the file of a question or a task opens its page. */
export function linkUrl(link: string): string {
  const question = /^\.\..*\/questions\/([\w-]+)\.scenario$/.exec(link)?.[1];
  if (question) return pageUrl("questions", question);

  const task = /^\.\..*\/exercises\/(cas-[\w-]+)\.task$/.exec(link)?.[1];
  return task ? pageUrl("lessons", task) : link;
}

/** Returns the URL of a part of the course that has no page of its own. */
export function lessonsUrl(fragment: string): string {
  const page = pageUrl("lessons");
  return `${page}${page.includes("#") ? "" : "#"}${fragment}`;
}

export const endingUrl = () => lessonsUrl("your-raft");

/** Returns the URL of Write Figure 2. `params` has answers by the name of their rule, and may have `only` and `run`. */
export function rulesUrl(params: Record<string, string> = {}): string {
  const query = String(new URLSearchParams(params));
  return lessonsUrl(`rules${query && `&${query}`}`);
}

/** Returns a link to the Terminal page, which then types the commands one by one, for an empty node. */
export function terminalUrl(commands: readonly string[]): string {
  return pageUrl("terminal", String(new URLSearchParams(commands.map((command) => ["run", command]))));
}

/** Returns the element into which a page is rendered. */
export function rootElement(): HTMLElement {
  const element = document.getElementById("app");
  if (!element) throw new Error("the document has no #app element");
  return element;
}

/** Hides everything but the cluster diagram if the URL's query is ?figure, for embedding in slides. */
export function applyFigureOnly(): void {
  document.documentElement.toggleAttribute("data-figure", location.search === figureOnlyQuery);
}

/** Returns the HTML that embeds this page's figure elsewhere. A lesson's figure is taller, and has a `state`. */
export function embedSnippet(title: string, state?: string): string {
  const url = new URL(location.href);
  url.search = figureOnlyQuery;
  if (url.hash === "#test") url.hash = "";
  if (state) url.hash = `${url.hash.replace(/&.*/, "")}&${state}`;
  const size = `width="960" height="${state === undefined ? 600 : 760}"`;
  return `<iframe src="${url.href.replaceAll("&", "&amp;")}" title="${title.replaceAll('"', "&quot;")}" ${size} style="border: 0"></iframe>`;
}

/** Returns the URL of a page of the documentation, such as "teach/your-raft". The single file has none, and gets "". */
export function docsUrl(name = "index"): string {
  return isSingleFile() ? "" : `${pageUrl("front")}docs/${name}.html`;
}

/** Browsers refuse or ignore frequent changes of the address, so this tries until it works, or its result is called. */
export function setAddress(url: string): () => void {
  const attempt = () => {
    try {
      history.replaceState(null, "", url);
    } catch {
      return;
    }
    if (location.hash === new URL(url, location.href).hash) clearInterval(timer);
  };
  const timer = setInterval(attempt, 500);
  attempt();
  return () => clearInterval(timer);
}
