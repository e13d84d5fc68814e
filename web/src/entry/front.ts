// The front page: index.html.
import { startFront } from "../front/start";
import { page, root } from "../shared/site";

if (page === "lab") location.replace(`lab.html${location.search}${location.hash}`);
else startFront(root());
