import { hydrate, render } from "preact";
import recording from "../../engine/recordings/front.json?url&no-inline";
import { frontOpening } from "../engine/opening";
import { EngineStopped } from "../shared/engine-stopped";
import { replayEarlyClick, showDownloads } from "../shared/loading";
import { registerServiceWorker } from "../shared/offline";
import { startPlayer } from "../shared/player";
import { applyFigureOnly } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { FrontPage } from "./front";

export function startFront(root: HTMLElement): void {
  const player = startPlayer(recording);
  applyTheme();
  showDownloads();
  applyFigureOnly();
  hydrate(<FrontPage player={player} />, root);
  render(
    <EngineStopped player={player} onRestart={() => location.reload()} />,
    document.body.appendChild(document.createElement("div")),
  );

  // These come first in the queue, so a click need not wait until they're done.
  void Promise.all(frontOpening.map((command) => player.send(command))).then(() => {
    performance.mark("interactive");
    registerServiceWorker();
  });
  replayEarlyClick();
}
