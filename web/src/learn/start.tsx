import { hydrate } from "preact";
import { registerServiceWorker } from "../shared/offline";
import { startStorage } from "../shared/storage";
import { applyTheme } from "../shared/theme";
import { LearnPage } from "./page";

export function startLearn(root: HTMLElement): void {
  applyTheme();
  startStorage();
  document.title = "Learn · Castaway";
  hydrate(<LearnPage />, root);
  registerServiceWorker();
}
