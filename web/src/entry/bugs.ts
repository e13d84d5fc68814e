// The gallery of bugs and their narratives: bugs.html.
import { startBugs } from "../bugs/start";
import { rootElement } from "../shared/site";

startBugs(rootElement());
