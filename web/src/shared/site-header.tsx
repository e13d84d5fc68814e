import { addressOf, type Page } from "./site";

/** The site's navigation header. The lab has its own. */
export function Top({ current }: { current?: Page }) {
  return (
    <header class="top">
      <a class="brand" href={addressOf("front")}>
        cas<b>taway</b>
      </a>
      <nav>
        <a href={addressOf("lessons")} aria-current={current === "lessons" ? "page" : undefined}>
          Learn
        </a>
        <a href={addressOf("lab")}>Lab</a>
        <a href={addressOf("bugs")} aria-current={current === "bugs" ? "page" : undefined}>
          Bugs
        </a>
        <a class="wide" href={addressOf("front", "test")}>
          Test your own
        </a>
      </nav>
    </header>
  );
}
