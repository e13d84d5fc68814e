// The gallery of bugs and their narratives: bugs.html.
import { startBugs } from "../bugs/start";
import { root } from "../shared/site";

startBugs(root());
