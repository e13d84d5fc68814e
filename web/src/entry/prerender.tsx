// Renders pages to HTML at build time, so that they are visible before any script runs.
import { signal } from "@preact/signals";
import { renderToString } from "preact-render-to-string";
import type { Subpage } from "../../build/subpages";
import { BugPage } from "../bugs/page";
import { stories } from "../bugs/texts";
import { FrontPage } from "../front/front";
import { initialScene } from "../front/scene";
import { lessons } from "../lessons/lessons";
import { LessonPage } from "../lessons/page";
import type { LessonText } from "../lessons/texts";

/** The front page. */
export function prerender(): string {
  return renderToString(<FrontPage scene={signal(initialScene)} onToggle={() => {}} />);
}

/** The pages of all bugs and lessons. */
export function subpages(): Subpage[] {
  return [...bugSubpages(), ...lessons.map(lessonSubpage)];
}

function bugSubpages(): Subpage[] {
  return stories.map((story) => ({
    page: "bugs",
    name: story.name,
    title: story.title,
    description: `${story.broke} ${story.meaning}`.trim(),
    html: renderToString(<BugPage story={story} player={null} />),
  }));
}

function lessonSubpage(text: LessonText): Subpage {
  return {
    page: "lessons",
    name: text.name,
    title: text.title,
    description: text.after,
    html: renderToString(<LessonPage text={text} run={null} />),
  };
}
