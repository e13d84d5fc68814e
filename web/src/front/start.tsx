import { hydrate } from "preact";
import run from "../../../examples/front.scenario?raw";
import { WorkerEngine } from "../engine/client";
import { installOffline } from "../offline";
import { everyPicture } from "../pictures";
import { applyFigureOnly } from "../site";
import { Player } from "../state/player";
import { applyTheme } from "../state/theme";
import { withStopAlert } from "../view/stopped";
import { Front } from "./front";
import { Show } from "./show";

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
