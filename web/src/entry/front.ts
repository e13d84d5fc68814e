// The entry point of index.html, the site's front page.
import { startFront } from "../front/start";
import { currentPage, rootElement } from "../shared/site";

if (currentPage === "lab") location.replace(`lab.html${location.search}${location.hash}`);
else startFront(rootElement());
