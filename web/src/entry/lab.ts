// The lab: lab.html.
import { startLab } from "../lab/start";
import { root } from "../shared/site";

startLab(root());
