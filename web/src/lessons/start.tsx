import { render } from "preact";
import { WorkerEngine } from "../engine/client";
import { withStopAlert } from "../shared/engine-stopped";
import { still } from "../shared/motion";
import { installOffline } from "../shared/offline";
import { everyPicture } from "../shared/playback/animation-loop";
import { Player } from "../shared/playback/player";
import { applyFigureOnly, partOf } from "../shared/site";
import { applyTheme, presenter } from "../shared/theme";
import { lessons, scenarioOf } from "./lessons";
import { Overview } from "./overview";
import { LessonPage } from "./page";
import { LessonRun } from "./run";

/** Renders the lesson that the URL names, or else the overview. */
export function startLessons(root: HTMLElement): void {
  applyTheme();
  applyFigureOnly();
  let player: Player | undefined;
  let run: LessonRun | undefined;
  const show = () => {
    const name = partOf("lessons");
    const text = lessons.find((l) => l.name === name);
    document.title = `${text?.title ?? "Lessons"} · Castaway`;
    run = undefined;
    if (!text) {
      render(<Overview />, root);
      return;
    }
    player ??= withStopAlert(new Player(() => new WorkerEngine()));
    run = new LessonRun(player, scenarioOf(name), still, () => presenter.value);
    render(<LessonPage key={name} text={text} run={run} />, root);
    scrollTo(0, 0);
    void run.start();
  };
  addEventListener("hashchange", show);
  show();
  everyPicture((passed) => run?.tick(passed));
  installOffline();
}
