import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const dist = new URL("../dist/", import.meta.url);
const read = (name: string) => readFileSync(new URL(name, dist), "utf8");
const links = Array.from(read("learn.html").matchAll(/ href="\.\/([^"]*)"/g), ([, link = ""]) => link);

test.each(["lessons", "questions", "bugs"])("Learn's HTML links to every page in %s/", (folder) => {
  const pages = readdirSync(new URL(folder, dist)).map((name) => `${folder}/${name}`);
  expect(new Set(links.filter((link) => link.startsWith(`${folder}/`)))).toEqual(new Set(pages));
});

test("Learn links to every tutorial", () => {
  const guide = "docs/learn/tutorials.html";
  const sections = Array.from(read(guide).matchAll(/<h2 id="([^"]*)"/g), ([, id]) => `${guide}#${id}`);
  expect(links.filter((link) => link.startsWith(guide))).toEqual(sections);
});
