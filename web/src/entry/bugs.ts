// The entry point of bugs.html, which explains the known bugs that the simulator can inject.
import { startBugs } from "../bugs/start";
import { rootElement } from "../shared/site";

startBugs(rootElement());
