import { render } from "preact";
import { WorkerEngine } from "../engine/client";
import { installOffline } from "../offline";
import { applyFigureOnly, partOf } from "../site";
import { Player } from "../state/player";
import { applyTheme } from "../state/theme";
import { withStopAlert } from "../view/stopped";
import { Gallery } from "./gallery";
import { StoryPage } from "./story";
import { stories } from "./texts";

/** Starts the page of the bugs: the gallery, or the story that the address names. */
export function startBugs(root: HTMLElement): void {
  applyTheme();
  applyFigureOnly();
  let player: Player | undefined;
  const show = () => {
    const name = partOf("bugs");
    const story = stories.find((s) => s.name === name);
    document.title = story ? `${story.title} · Castaway` : "Bugs · Castaway";
    if (!story) {
      render(<Gallery />, root);
      return;
    }
    player ??= withStopAlert(new Player(() => new WorkerEngine()));
    render(<StoryPage key={story.name} story={story} player={player} />, root);
    scrollTo(0, 0);
  };
  addEventListener("hashchange", show);
  show();
  installOffline();
}
