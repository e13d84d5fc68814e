import { expect, test } from "vitest";
import { coreLessons } from "../src/lessons/lessons";
import { blanks } from "../src/rules/sheet";

test.each(blanks)("the blank $name needs only the core lessons, and explains its variables", (blank) => {
  expect(coreLessons.map((lesson) => lesson.name)).toContain(blank.lesson);
  expect(blank.variables).not.toEqual([]);
  for (const { name } of blank.variables) expect(blank.about).toContain(`\`${name}\``);
});
