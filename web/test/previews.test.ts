import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { questions } from "../src/lab/questions";

const site = new URL("../dist/", import.meta.url);
const pages = readdirSync(site).filter((name) => name.endsWith(".html"));

test.each(pages)("%s has the tags of a link preview", (name) => {
  const html = readFileSync(new URL(name, site), "utf8");
  for (const property of ["title", "description", "image"])
    expect(html).toMatch(new RegExp(`<meta property="og:${property}" content="[^"]+" />`));
});

test("each scenario in examples/questions has a page with its question and its answer", () => {
  const files = readdirSync(new URL("../../examples/questions/", import.meta.url));
  expect(questions.map((q) => `${q.name}.scenario`).sort()).toEqual(files);

  for (const { name, title, answer } of questions) {
    const html = readFileSync(new URL(`questions/${name}.html`, site), "utf8");
    expect(title).toMatch(/\?$/);
    expect(answer).toMatch(/\.$/);
    expect(html).toContain(`<meta property="og:title" content="${title}" />`);
    expect(html).toContain(`<meta property="og:description" content="${answer}" />`);
    expect(html).toContain(`<p class="summary">${answer}</p>`);
  }
});
