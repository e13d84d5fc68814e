import { build, type Plugin, type Rolldown } from "vite";
import type { SearchEntry } from "../../src/docs/types.ts";
import { supportedBrowsers } from "../browsers.ts";
import { contentSecurityPolicy } from "../csp.ts";
import { fillPage, loadPrerenderer, type Subpage } from "../subpages.ts";
import { renderDocs } from "./pages.ts";

/** Emits the documentation into docs/. Nothing outside that folder changes when a guide does. */
export function emitDocs(): Plugin {
  return {
    name: "docs",
    apply: "build",
    enforce: "post",
    async generateBundle() {
      const emit = (url: string, source: string | Uint8Array) =>
        this.emitFile({ type: "asset", fileName: url.replace(/^\.\//, ""), source });

      let template = "";
      for (const file of await buildTemplate()) {
        const source = file.type === "chunk" ? file.code : file.source;
        if (file.fileName === "docs.html") template = String(source);
        else emit(file.fileName, source);
      }

      const { prerenderDocs, subpages } = await loadPrerenderer();
      const { pages, images, navigation, searchEntries } = renderDocs();
      for (const page of pages) {
        const root = "../".repeat(page.url.split("/").length - 2);
        emit(page.url, fillPage(template, { ...page, html: prerenderDocs(page, navigation) }, root));
      }
      for (const [url, bytes] of images) emit(url, bytes);
      emit("docs/search.json", JSON.stringify([...searchEntries, ...subpages().map(subpageEntry)]));
    },
  };
}

const subpageKinds = {
  bugs: { kind: "bug", page: "Known bug" },
  lessons: { kind: "lesson", page: "Lesson" },
  questions: { kind: "question", page: "Question" },
} as const;

function subpageEntry({ page, name, title, description, search }: Subpage): SearchEntry {
  return {
    ...subpageKinds[page],
    url: `./${page}/${name}.html`,
    heading: search.topic ? `${title}: ${search.topic}` : title,
    text: `${description} ${search.text}`,
  };
}

/** Builds docs.html on its own. As one more entry of the site, it would split the chunks that the lessons load. */
async function buildTemplate() {
  const result = await build({
    configFile: false,
    base: "./",
    logLevel: "warn",
    plugins: [supportedBrowsers(), contentSecurityPolicy()],
    build: {
      write: false,
      assetsDir: "docs/assets",
      modulePreload: false,
      rollupOptions: { input: "docs.html", checks: { bundlerTimings: false } },
    },
  });
  return (result as Rolldown.RolldownOutput).output;
}
