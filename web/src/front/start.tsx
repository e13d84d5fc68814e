import { hydrate } from "preact";
import run from "../../../examples/front.scenario?raw";
import { WorkerEngine } from "../engine/client";
import { withStopAlert } from "../shared/engine-stopped";
import { replayEarlyClick, showDownloads } from "../shared/loading";
import { registerServiceWorker } from "../shared/offline";
import { startAnimationLoop } from "../shared/playback/animation-loop";
import { Player } from "../shared/playback/player";
import { applyFigureOnly } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { Demo } from "./demo";
import { FrontPage } from "./front";

/** Starts the front page. */
export function startFront(root: HTMLElement): void {
  const player = withStopAlert(new Player(() => new WorkerEngine()));
  const demo = new Demo(player, matchMedia("(prefers-reduced-motion: reduce)").matches);
  applyTheme();
  showDownloads();
  applyFigureOnly();
  hydrate(<FrontPage scene={demo.scene} onToggle={(member) => demo.toggleIsolation(member)} />, root);
  startAnimationLoop((elapsedMs) => demo.tick(elapsedMs));
  void demo.start(run).then(() => {
    performance.mark("interactive");
    registerServiceWorker();
  });
  replayEarlyClick();
}
