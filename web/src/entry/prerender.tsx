// Renders pages to HTML at build time, so that they are visible before any script runs.
import { signal } from "@preact/signals";
import { renderToString } from "preact-render-to-string";
import type { Subpage } from "../../build/subpages";
import { BugPage } from "../bugs/page";
import { narratives } from "../bugs/texts";
import type { Page } from "../engine/bug-page";
import type { Page as RaftPage } from "../engine/raft-page";
import { type ExerciseFile, exerciseSubpage, exercises } from "../exercises/catalog";
import { ExercisePage } from "../exercises/page";
import { FrontPage } from "../front/front";
import { initialScene } from "../front/scene";
import { lessons } from "../lessons/lessons";
import { LessonPage } from "../lessons/page";
import { RaftLesson } from "../lessons/raft/page";
import { StoreRun } from "../lessons/store/run";
import type { LessonText } from "../lessons/text-types";

/** Returns the HTML of the front page in its initial state. */
export function prerender(): string {
  return renderToString(<FrontPage scene={signal(initialScene)} onToggle={() => {}} />);
}

/** Returns the prerendered HTML and metadata of the page of every bug, lesson and exercise. */
export function subpages(): Subpage[] {
  return [...bugSubpages(), ...lessons.map(lessonSubpage), ...exercises.map(prerenderExercise)];
}

/** The data of all bug pages, by path. A browser loads only the one that it shows. */
const bugPages = import.meta.glob<Page>("../../engine/bugs/*.json", { import: "default", eager: true });

/** Prerenders one page for each known bug. */
function bugSubpages(): Subpage[] {
  return narratives.map(({ name, title, violation }) => {
    const page = bugPages[`../../engine/bugs/${name}.json`];
    if (!page) throw new Error(`the page of ${name} is missing: run make web/engine/bugs`);
    const description = `${violation} ${page.intro.map((span) => span.text).join("")}`;
    return {
      page: "bugs",
      name,
      title,
      description,
      html: renderToString(<BugPage name={name} page={page} />),
    };
  });
}

const raftPages = import.meta.glob<RaftPage>("../../engine/lessons/*.json", {
  import: "default",
  eager: true,
});

/** Prerenders the opening of one lesson. */
function lessonSubpage(text: LessonText): Subpage {
  const page = raftPages[`../../engine/lessons/${text.name}.json`];
  return {
    page: "lessons",
    name: text.name,
    title: text.title,
    description: text.objective,
    html: renderToString(
      page ? (
        <RaftLesson text={text} page={page} />
      ) : (
        <LessonPage text={text} run={new StoreRun(text.name)} />
      ),
    ),
  };
}

/** Prerenders the title and the problem of an exercise. */
function prerenderExercise(file: ExerciseFile): Subpage {
  return {
    page: "lessons",
    name: exerciseSubpage(file.name),
    title: file.title,
    description: file.about.replaceAll("`", ""),
    html: renderToString(<ExercisePage file={file} attempt={null} />),
  };
}
