import { createServer, type Plugin } from "vite";
import type { DocsPage, NavSection } from "../src/docs/types.ts";

/** The prerendered content and link preview metadata of a bug, a lesson or a question. */
export interface Subpage {
  /** The folder of the page. */
  page: "bugs" | "lessons" | "questions";
  name: string;
  title: string;
  description: string;
  /** What the search of the documentation finds it by, besides the description. Titles rarely name the topic. */
  search: { topic: string; text: string };
  /** The content to show until the script has run. */
  html: string;
}

/** The functions that render pages without a browser. */
interface Prerenderer {
  prerender(fileName: string): string;
  subpages(): Subpage[];
  prerenderDocs(page: DocsPage, navigation: NavSection[]): string;
}

let prerenderer: Promise<Prerenderer> | undefined;

/** Loads the prerenderer once for all plugins. */
export function loadPrerenderer(): Promise<Prerenderer> {
  prerenderer ??= compilePrerenderer();
  return prerenderer;
}

async function compilePrerenderer(): Promise<Prerenderer> {
  const server = await createServer({
    configFile: false,
    appType: "custom",
    optimizeDeps: { noDiscovery: true }, // no browser loads anything from this server
    server: { middlewareMode: true, watch: null, ws: false },
  });
  try {
    return (await server.ssrLoadModule("/src/entry/prerender.tsx")) as never;
  } finally {
    await server.close();
  }
}

/** Emits a page for each bug, lesson and question, because the crawlers that generate link previews run no scripts. */
export function emitSubpages(): Plugin {
  return {
    name: "part-pages",
    apply: "build",
    enforce: "post",
    async generateBundle(_, bundle) {
      const { subpages } = await loadPrerenderer();
      for (const subpage of subpages()) {
        const parentName = `${subpage.page}.html`;
        const parent = bundle[parentName];
        if (parent?.type !== "asset") throw new Error(`the build has no ${parentName}`);
        const source = subpageHtml(String(parent.source), subpage);
        this.emitFile({ type: "asset", fileName: `${subpage.page}/${subpage.name}.html`, source });
      }
    },
  };
}

/** Derives the HTML of a subpage from its parent page. */
function subpageHtml(parent: string, subpage: Subpage): string {
  return fillPage(parent, subpage, "../").replace('<html lang="en"', `$& data-part="${subpage.name}"`);
}

/** Puts content and metadata into an empty page. URLs that begin with ./ get `root`, the way up to the site's root. */
export function fillPage(
  parent: string,
  { title, description, html }: Pick<Subpage, "title" | "description" | "html">,
  root: string,
): string {
  const replace = (page: string, [from, to]: [RegExp, string]) => {
    if (!from.test(page)) throw new Error(`the parent page does not match ${from}`);
    return page.replace(from, () => to);
  };
  const changes: [RegExp, string][] = [
    [/(?<=<title>).*(?=<\/title>)/, `${escapeHtml(title)} · Castaway`],
    [/(?<=<meta name="description" content=").*?(?=")/, escapeHtml(description)],
    [/(?<=<meta property="og:title" content=").*?(?=")/, escapeHtml(title)],
    [/(?<=<meta property="og:description" content=").*?(?=")/, escapeHtml(description)],
    [/(?<=<div id="app">)/, html],
  ];
  return changes.reduce(replace, parent).replaceAll('="./', `="${root}`);
}

/** Escapes a text for an element or a double-quoted attribute. */
export function escapeHtml(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll('"', "&quot;").replaceAll("<", "&lt;");
}
