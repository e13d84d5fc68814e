import { renderToString } from "preact-render-to-string";
import { expect, test } from "vitest";
import { narrativeTexts } from "../src/engine/narratives";
import { LessonBugs } from "../src/lessons/bugs";
import { lessons } from "../src/lessons/lessons";

test("some lessons have bugs", () => {
  expect(lessons.flatMap((text) => text.bugs)).not.toEqual([]);
});

test.each(lessons)("$name links to the pages of its bugs", (text) => {
  const html = renderToString(<LessonBugs text={text} />);
  expect(html === "").toBe(text.bugs.length === 0);
  for (const name of text.bugs)
    expect(html).toContain(`bugs.html#${name}">${narrativeTexts[name]?.title}</a>`);
});
