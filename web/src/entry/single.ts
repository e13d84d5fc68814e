// The entry point of castaway.html, which bundles all pages in one file. The URL's fragment selects the
// page.
import { startBugs } from "../bugs/start";
import { startFront } from "../front/start";
import { startLab } from "../lab/start";
import { startLearn } from "../learn/start";
import { startLessons } from "../lessons/start";
import { startLogs } from "../logs/start";
import { startQuestions } from "../questions/start";
import { currentPage, currentSubpage, pageOf, rootElement } from "../shared/site";
import { startTerminal } from "../terminal/start";

for (const style of document.querySelectorAll<HTMLStyleElement>("style[data-page]")) {
  style.media = style.dataset.page === currentPage ? "" : "not all";
}

/** Maps each page of the site to its entry point, for the build that bundles all pages in one file. */
const start = {
  front: startFront,
  lab: startLab,
  learn: startLearn,
  questions: startQuestions,
  bugs: startBugs,
  lessons: startLessons,
  logs: startLogs,
  terminal: startTerminal,
};

/** Scrolls to the section that a fragment such as #test or #learn/bugs names. */
const showSection = () => document.getElementById(currentSubpage(currentPage))?.scrollIntoView();

// This listener comes before the page's own, which must not act on a fragment that's meant for another page.
addEventListener("hashchange", (event) => {
  if (pageOf(location.search, location.hash) === currentPage) return showSection();
  event.stopImmediatePropagation();
  location.reload();
});

// Going to another page reloads the file, which must not restore the previous page's scroll position.
history.scrollRestoration = "manual";
start[currentPage](rootElement());
showSection();
