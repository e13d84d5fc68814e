import { hydrate } from "preact";
import run from "../../../examples/front.scenario?raw";
import { WorkerEngine } from "../engine/client";
import { withStopAlert } from "../shared/engine-stopped";
import { installOffline } from "../shared/offline";
import { everyPicture } from "../shared/playback/animation-loop";
import { Player } from "../shared/playback/player";
import { applyFigureOnly } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { Show } from "./demo";
import { Front } from "./front";

/** Starts the front page. */
export function startFront(root: HTMLElement): void {
  const player = withStopAlert(new Player(() => new WorkerEngine()));
  const show = new Show(player, matchMedia("(prefers-reduced-motion: reduce)").matches);
  applyTheme();
  applyFigureOnly();
  hydrate(<Front scene={show.scene} onToggle={(member) => void show.toggle(member)} />, root);
  everyPicture((passed) => show.tick(passed));
  void show.start(run).then(() => {
    performance.mark("alive");
    installOffline();
  });
}
