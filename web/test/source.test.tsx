// Renders the site as it is before and after the repository becomes public, whichever is true today.
import { renderToString } from "preact-render-to-string";
import { expect, test, vi } from "vitest";
import { sourceUrl } from "../src/shared/source";

async function renderSite(isSourcePublic: boolean) {
  vi.resetModules();
  vi.doMock("../src/shared/source", () => ({ isSourcePublic, sourceUrl }));
  const { renderDocs } = await import("../build/docs/pages");
  const { SiteHeader } = await import("../src/shared/site-header");
  const { addToModule, startPlayground } = await import("../src/front/snippets");

  const guides = renderDocs().pages.filter(({ url }) => !url.includes("/source/"));
  const textOf = ({ sections }: (typeof guides)[number]) => sections.map(({ text }) => text).join(" ");
  return {
    frontCommands: [addToModule, ...startPlayground],
    html: [renderToString(<SiteHeader />), ...guides.map(({ html }) => html)],
    /** Returns the URLs of the guides that contain a text. */
    guidesWith: (text: string) =>
      guides.filter((guide) => textOf(guide).includes(text)).map(({ url }) => url),
  };
}

const install = "./docs/install.html";
const clone = `git clone ${sourceUrl} ~/castaway`;
const goGet = "go get github.com/castaway-kv/castaway/etcdtest@latest";
const goReplace = 'go mod edit -replace "github.com/castaway-kv/castaway=$HOME/castaway"';
const downloads = [clone, goGet, "go install github.com/castaway-kv/", "npm install castaway"];
const builds = [goReplace, "make -C ~/castaway install", "make -C ~/castaway npm"];

test("while the repository is private, the site neither links to it nor downloads from it", async () => {
  const { frontCommands, html, guidesWith } = await renderSite(false);
  expect(html.filter((page) => page.includes(`href="${sourceUrl}`))).toEqual([]);
  for (const command of downloads) expect(guidesWith(command), command).toEqual([]);
  for (const command of builds) expect(guidesWith(command), command).toEqual([install]);
  expect(frontCommands).toEqual([goReplace, "cd ~/castaway", "make play"]);
}, 0);

test("once it is public, the site leads to it, and only the install page says how to get Castaway", async () => {
  const { frontCommands, html, guidesWith } = await renderSite(true);
  expect(html[0]).toContain(`href="${sourceUrl}"`);
  expect(html.join("")).toContain(`href="${sourceUrl}/releases"`);
  for (const command of [...downloads, ...builds]) expect(guidesWith(command), command).toEqual([install]);
  expect(frontCommands).toEqual([goGet, clone, "cd ~/castaway", "make play"]);
}, 0);
