import { render } from "preact";
import { WorkerEngine } from "../engine/client";
import { withStopAlert } from "../shared/engine-stopped";
import { registerServiceWorker } from "../shared/offline";
import { Player } from "../shared/playback/player";
import { applyFigureOnly, currentSubpage } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { Gallery } from "./gallery";
import { BugPage } from "./page";
import { narratives } from "./texts";

/** Renders into `root` the page of the known bug that the URL names, or else the list of all known bugs. */
export function startBugs(root: HTMLElement): void {
  applyTheme();
  applyFigureOnly();
  let player: Player | undefined;
  const show = () => {
    const name = currentSubpage("bugs");
    const narrative = narratives.find((s) => s.name === name);
    document.title = narrative ? `${narrative.title} · Castaway` : "Bugs · Castaway";
    if (!narrative) {
      render(<Gallery />, root);
      return;
    }
    player ??= withStopAlert(new Player(() => new WorkerEngine()));
    render(<BugPage key={narrative.name} narrative={narrative} player={player} />, root);
    scrollTo(0, 0);
  };
  addEventListener("hashchange", show);
  show();
  registerServiceWorker();
}
