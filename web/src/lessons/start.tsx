import { render } from "preact";
import type { Page as TaskData } from "../engine/exercise";
import type { Page } from "../engine/raft-page";
import { DamagedLink, hasDamagedSeed } from "../shared/homework-link";
import { LoadFailure, replayEarlyClick, showDownloads } from "../shared/loading";
import { NotFound } from "../shared/message-page";
import { registerServiceWorker } from "../shared/offline";
import { keepWork } from "../shared/saved-work";
import { applyFigureOnly, currentSubpage, pageUrl } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { checkerLesson } from "./course";
import { lessons } from "./lessons";
import { Ending } from "./raft/ending";
import { parseMoves } from "./raft/moves";
import { RaftLesson } from "./raft/page";
import { openingOf, type Place, parsePlace } from "./raft/place";
import { reopenings, savedPlace } from "./saved-place";
import type { LessonText } from "./text-types";
import { tasks } from "./texts";

/** Loaders of the Raft lessons' runs and of the tasks, which teach/internal/lessonsgen writes during the build. */
const pages = import.meta.glob<Page>("../../engine/lessons/*.json", { import: "default" });
const taskPages = import.meta.glob<TaskData>("../../engine/lessons/tasks/*.json", { import: "default" });

/** Renders the lesson that the URL names. Without a name, it forwards to Learn. */
export function startLessons(root: HTMLElement): void {
  applyTheme();
  showDownloads();
  applyFigureOnly();
  keepWork();

  const show = async (isReopened = false) => {
    const { hash } = location;
    const name = currentSubpage("lessons").replace(/&.*/, "");
    const link = new URLSearchParams(hash.replace(/^[^&]*/, ""));
    if (isReopened) link.delete("moves"); // the learner has chosen a saved version instead
    const text = lessons.find((l) => l.name === name);
    const task = tasks.find((t) => t.name === name);
    document.title = `${(text ?? task)?.title ?? "Lessons"} · Castaway`;

    // The reader may have moved on by the time that a page is loaded.
    const whenLoaded = <T,>(loading: Promise<T> | undefined, then: (loaded: T) => void) =>
      loading?.then(
        (loaded) => hash === location.hash && then(loaded),
        () => hash === location.hash && render(<LoadFailure />, root),
      );

    if (name === "rules") await whenLoaded(import("../rules/page"), ({ showRules }) => showRules(link, root));
    else if (name === "your-raft") render(<Ending />, root);
    else if (task || /^exercise(=|$)/.test(name))
      await whenLoaded(loadTask(name, link), (page) => render(page, root));
    else if (hasDamagedSeed(link) || (link.has("homework") && !text)) render(<DamagedLink />, root);
    else if (name === checkerLesson.name)
      await whenLoaded(import("./checker/page"), ({ CheckerLesson }) => {
        document.title = `${checkerLesson.title} · Castaway`;
        render(<CheckerLesson key={hash} saved={savedPlace(name, link)} />, root);
      });
    else if (name === "") location.replace(pageUrl("learn"));
    else if (!text) render(<NotFound section="lessons" name={name} />, root);
    else
      await whenLoaded(pages[`../../engine/lessons/${text.name}.json`]?.(), (page) =>
        showRaftLesson(text, page, link, root),
      );
  };

  addEventListener("hashchange", () => void show());
  reopenings.subscribe((count) => {
    if (count === 0) return;
    render(null, root);
    void show(true);
  });
  void show().then(() => {
    replayEarlyClick();
    setTimeout(registerServiceWorker, 500); // an effect may still begin to load an engine
  });
}

/** Returns the page of a level, of an exercise, or of a lecturer's own task. */
async function loadTask(name: string, link: URLSearchParams) {
  const loadData = taskPages[`../../engine/lessons/tasks/${name}.json`];
  if (!loadData) {
    const { OwnTask } = await import("./cas/own-task");
    return <OwnTask key={name} encoded={name.slice("exercise=".length)} link={link} />;
  }

  const [{ TaskPage }, page] = await Promise.all([import("./cas/page"), loadData()]);
  return <TaskPage key={location.hash} name={name} page={page} saved={savedPlace(name, link)} />;
}

function showRaftLesson(text: LessonText, page: Page, link: URLSearchParams, root: HTMLElement): void {
  const homework = Number(link.get("homework")) || 0;
  const saved = savedPlace(`${text.name}.${homework}`, link);
  const place = parsePlace(page, saved.params);

  if (homework && !page.runs[0]?.level) {
    render(<DamagedLink />, root);
    return;
  }

  // A link that has been handed in shows its own moves.
  const moves = link.has("moves") ? parseMoves(link.get("moves")) : place.moves;
  const initial: Place = homework ? { ...openingOf(page), moves } : place;
  render(
    <RaftLesson
      key={location.hash}
      text={text}
      page={page}
      initial={initial}
      saved={saved}
      homework={homework}
    />,
    root,
  );
}
