// The lab: lab.html.
import { startLab } from "../lab/start";
import { rootElement } from "../shared/site";

startLab(rootElement());
