import { effect } from "@preact/signals";
import { render } from "preact";
import { WorkerEngine } from "../engine/client";
import { showExercise } from "../exercises/start";
import { withStopAlert } from "../shared/engine-stopped";
import { prefersReducedMotion } from "../shared/motion";
import { registerServiceWorker } from "../shared/offline";
import { startAnimationLoop } from "../shared/playback/animation-loop";
import { Player } from "../shared/playback/player";
import { applyFigureOnly, currentSubpage } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { lessons, sourceOf } from "./lessons";
import { Overview } from "./overview";
import { LessonPage } from "./page";
import { RaftRun } from "./raft/run";
import { RaftStage } from "./raft/stage";
import type { LessonRun } from "./run";
import { loadLesson, saveLesson } from "./saved-lesson";
import { StoreRun } from "./store/run";

/** Renders the lesson that the URL names, or else the overview. */
export function startLessons(root: HTMLElement): void {
  applyTheme();
  applyFigureOnly();
  let player: Player | undefined;
  let run: LessonRun | undefined;
  const show = () => {
    const name = currentSubpage("lessons").replace(/&.*/, "");
    const text = lessons.find((l) => l.name === name);
    document.title = `${text?.title ?? "Lessons"} · Castaway`;
    run?.close?.();
    run = undefined;
    const link = new URLSearchParams(location.hash.replace(/^[^&]*/, ""));
    if (showExercise(name, root)) return;
    if (name === "rules") {
      // The reader may have moved on by the time that the page is loaded.
      const { hash } = location;
      import("../rules/page").then(
        ({ showRules }) => hash === location.hash && showRules(link, root),
        () =>
          render(<p role="alert">This page could not be loaded. Check your connection, and reload.</p>, root),
      );
      return;
    }
    if (!text) {
      render(<Overview />, root);
      return;
    }

    // A link can carry moves for an embedded figure, or a student's seed. Homework is saved apart.
    const seed = text.track === "raft" ? link.get("homework") : null;
    const key = seed ? `${name}.${seed}` : name;
    const isEmbedded = document.documentElement.hasAttribute("data-figure");
    const saved = isEmbedded ? { moves: link.getAll("move"), changes: link.getAll("with") } : loadLesson(key);
    const options = [...(text.experiment?.rules ?? []), ...(text.experiment?.values ?? [])];
    const changes = saved.changes.filter((change) => options.some((o) => o.changes.includes(change)));

    if (text.track === "cas") {
      run = new StoreRun(sourceOf(name));
    } else {
      player ??= withStopAlert(new Player(() => new WorkerEngine()));
      const lesson = { scenario: sourceOf(name), topics: text.topics, seed };
      run = new RaftRun(player, lesson, prefersReducedMotion, (r) => <RaftStage run={r} text={text} />);
    }
    render(<LessonPage key={location.hash} text={text} run={run} isHomework={!!seed} />, root);
    scrollTo(0, 0);

    const opened = run;
    const save = () => {
      const moves = opened.moves.value;
      if (moves) saveLesson(key, { moves, changes: opened.changes?.value ?? [] });
    };
    if (!isEmbedded) effect(save);
    void run.start(saved.moves, { changes });
  };
  addEventListener("hashchange", show);
  show();
  startAnimationLoop((elapsedMs) => run?.tick?.(elapsedMs));
  registerServiceWorker();
}
