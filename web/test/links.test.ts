// Follows every link, anchor and image of the built site.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { isSourcePublic, sourceUrl } from "../src/shared/source";

/** Below a sub-path, a link that is absolute or climbs too far leaves the site. */
const site = new URL("https://site.invalid/castaway/");

/** These pages read their fragment with a script. */
const applications = /^(lab|lessons|bugs|logs|terminal)\b/;

/** Returns the dead links among files that are given by name and content. */
function deadLinks(files: Map<string, string>): string[] {
  function isAlive(url: URL): boolean {
    if (url.origin !== site.origin) return isSourcePublic || !url.href.startsWith(sourceUrl);
    const name = decodeURI(url.pathname).replace(/\/$/, "/index.html").replace(site.pathname, "");
    const content = files.get(name);
    if (content === undefined) return false;
    return (
      url.hash === "" || applications.test(name) || content.includes(` id="${decodeURI(url.hash.slice(1))}"`)
    );
  }

  return [...files].flatMap(([name, html]) =>
    Array.from(html.matchAll(/ (?:href|src)="([^"]*)"/g), ([, link = ""]) => link)
      .filter((link) => !isAlive(new URL(link, site + name)))
      .map((link) => `${name}: ${link}`),
  );
}

test("the built site has no dead link", () => {
  const dist = new URL("../dist/", import.meta.url);
  const read = (name: string) => readFileSync(new URL(name, dist), "utf8");
  const names = readdirSync(dist, { recursive: true, encoding: "utf8" }).filter((name) => name.includes("."));
  const files = new Map(names.map((name) => [name, name.endsWith(".html") ? read(name) : ""]));

  // Only scripts show these links: the search results, and the Go tests of a solved exercise.
  const scripted = [...JSON.parse(read("docs/search.json")), { url: "docs/source/examples/exercises.html" }];
  files.set("scripts", scripted.map(({ url }) => `<a href="${url}">`).join(""));

  expect(scripted.length).toBeGreaterThan(100);
  expect(deadLinks(files)).toEqual([]);
});

test.each([
  ["href", "gone.md"],
  ["href", "#gone"],
  ["href", "../#gone"],
  ["href", "/index.html"],
  ["href", "../../index.html"],
  ...(isSourcePublic ? [] : [["href", sourceUrl]]),
  ["src", "gone.png"],
])("%s=%s is reported", (attribute, link) => {
  const files = new Map([
    ["index.html", '<h1 id="top">'],
    ["docs/guide.html", `<a href="../#top"><a ${attribute}="${link}">`],
  ]);
  expect(deadLinks(files)).toEqual([`docs/guide.html: ${link}`]);
});
