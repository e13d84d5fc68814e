// All pages in one file: castaway.html. The URL's fragment selects one.
import { startBugs } from "../bugs/start";
import { startFront } from "../front/start";
import { startLab } from "../lab/start";
import { startLessons } from "../lessons/start";
import { page, pageOf, root } from "../shared/site";

for (const style of document.querySelectorAll<HTMLStyleElement>("style[data-page]")) {
  style.media = style.dataset.page === page ? "" : "not all";
}
const start = { front: startFront, lab: startLab, bugs: startBugs, lessons: startLessons };
root().replaceChildren(); // the prerendered front page links to other files
start[page](root());

addEventListener("hashchange", () => {
  if (pageOf(location.search, location.hash) !== page) location.reload();
});
