// The entry point of lab.html, the full simulator UI (lab).
import { startLab } from "../lab/start";
import { rootElement } from "../shared/site";

startLab(rootElement());
