import { effect } from "@preact/signals";
import { render } from "preact";
import type { Page } from "../engine/raft-page";
import { showExercise } from "../exercises/start";
import { LoadFailure, replayEarlyClick, showDownloads } from "../shared/loading";
import { registerServiceWorker } from "../shared/offline";
import { applyFigureOnly, currentSubpage } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { lessons } from "./lessons";
import { Overview } from "./overview";
import { LessonPage } from "./page";
import { parseMoves } from "./raft/moves";
import { RaftLesson } from "./raft/page";
import { formatPlace, openingOf, type Place, parsePlace } from "./raft/place";
import { loadLesson, saveLesson } from "./saved-lesson";
import { savedPlace } from "./saved-place";
import { StoreRun } from "./store/run";
import type { LessonText } from "./text-types";

/** Loaders of the Raft lessons' runs, which teach/internal/lessonsgen writes during the build. */
const pages = import.meta.glob<Page>("../../engine/lessons/*.json", { import: "default" });

/** Renders the lesson that the URL names, or else the overview. */
export function startLessons(root: HTMLElement): void {
  applyTheme();
  showDownloads();
  applyFigureOnly();

  const show = async () => {
    const { hash } = location;
    const name = currentSubpage("lessons").replace(/&.*/, "");
    const link = new URLSearchParams(hash.replace(/^[^&]*/, ""));
    const text = lessons.find((l) => l.name === name);
    document.title = `${text?.title ?? "Lessons"} · Castaway`;

    // The reader may have moved on by the time that a page is loaded.
    const whenLoaded = <T,>(loading: Promise<T> | undefined, then: (loaded: T) => void) =>
      loading?.then(
        (loaded) => hash === location.hash && then(loaded),
        () => hash === location.hash && render(<LoadFailure />, root),
      );

    if (showExercise(name, root)) return;
    if (name === "rules") await whenLoaded(import("../rules/page"), ({ showRules }) => showRules(link, root));
    else if (link.has("homework") && !isHomework(name, link)) render(<BadHomework />, root);
    else if (!text) render(<Overview unknownName={name} />, root);
    else if (text.track === "cas") showStoreLesson(text, link, root);
    else
      await whenLoaded(pages[`../../engine/lessons/${text.name}.json`]?.(), (page) =>
        showRaftLesson(text, page, link, root),
      );
  };

  addEventListener("hashchange", () => void show());
  void show().then(() => {
    replayEarlyClick();
    setTimeout(registerServiceWorker, 500); // an effect may still begin to load an engine
  });
}

function BadHomework() {
  return <p role="alert">This homework link is outdated or incomplete. Ask your lecturer for a new one.</p>;
}

/** Whether a link names a Raft lesson and a seed. */
const isHomework = (name: string, link: URLSearchParams) =>
  `../../engine/lessons/${name}.json` in pages && /^[1-9]\d{0,8}$/.test(link.get("homework") ?? "");

/** An embedded figure takes its state from its link, and saves none. */
const isEmbedded = () => document.documentElement.hasAttribute("data-figure");

function showStoreLesson(text: LessonText, link: URLSearchParams, root: HTMLElement): void {
  const run = new StoreRun(text.name);
  render(<LessonPage key={location.hash} text={text} run={run} />, root);
  if (location.hash) scrollTo(0, 0); // on a prerendered page, the reader may have scrolled already

  effect(() => {
    if (run.moves.value && !isEmbedded()) saveLesson(text.name, { moves: run.moves.value });
  });
  void run.start(isEmbedded() ? link.getAll("move") : loadLesson(text.name).moves);
}

function showRaftLesson(text: LessonText, page: Page, link: URLSearchParams, root: HTMLElement): void {
  const homework = Number(link.get("homework")) || 0;
  const { params, save } = savedPlace(`${text.name}.${homework}`, link);
  const saved = parsePlace(page, params);

  if (homework && !page.runs[0]?.level) {
    render(<BadHomework />, root);
    return;
  }

  // A link that has been handed in shows its moves.
  const moves = link.has("moves") ? parseMoves(link.get("moves")) : saved.moves;
  const initial: Place = homework ? { ...openingOf(page), moves } : saved;
  render(
    <RaftLesson
      key={location.hash}
      text={text}
      page={page}
      initial={initial}
      onPlace={(place) => save(formatPlace(place))}
      homework={homework}
    />,
    root,
  );
}
