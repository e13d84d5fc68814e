// Renders pages to HTML at build time, so that they are visible before any script runs.
import { signal } from "@preact/signals";
import { renderToString } from "preact-render-to-string";
import type { PartHead } from "../../build/subpages";
import { StoryPage } from "../bugs/page";
import { stories } from "../bugs/texts";
import { Front } from "../front/front";
import { still } from "../front/initial-scene";
import { lessons } from "../lessons/lessons";
import { LessonPage } from "../lessons/page";
import type { LessonText } from "../lessons/texts";

/** The front page. */
export function prerender(): string {
  return renderToString(<Front scene={signal(still)} onToggle={() => {}} />);
}

/** The pages of all bugs and lessons. */
export function parts(): PartHead[] {
  return [...bugs(), ...lessons.map(lesson)];
}

function bugs(): PartHead[] {
  return stories.map((story) => ({
    page: "bugs",
    name: story.name,
    title: story.title,
    description: `${story.broke} ${story.meaning}`.trim(),
    html: renderToString(<StoryPage story={story} player={null} />),
  }));
}

function lesson(text: LessonText): PartHead {
  return {
    page: "lessons",
    name: text.name,
    title: text.title,
    description: text.after,
    html: renderToString(<LessonPage text={text} run={null} />),
  };
}
