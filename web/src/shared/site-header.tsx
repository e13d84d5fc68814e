import { type Page, pageUrl } from "./site";

/** The navigation header of all pages. */
export function SiteHeader({ current }: { current?: Page }) {
  return (
    <header class="site-header">
      <a class="brand" href={pageUrl("front")}>
        cas<b>taway</b>
      </a>
      <nav>
        <a href={pageUrl("lessons")} aria-current={current === "lessons" ? "page" : undefined}>
          Learn
        </a>
        <a href={pageUrl("terminal")} aria-current={current === "terminal" ? "page" : undefined}>
          Terminal
        </a>
        <a href={pageUrl("lab")} aria-current={current === "lab" ? "page" : undefined}>
          Lab
        </a>
        <a href={pageUrl("bugs")} aria-current={current === "bugs" ? "page" : undefined}>
          Bugs
        </a>
        <a class="wide" href={pageUrl("front", "test")}>
          Test your own
        </a>
      </nav>
    </header>
  );
}
