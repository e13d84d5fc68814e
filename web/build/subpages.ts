import { createServer, type Plugin } from "vite";

/** The prerendered content and link preview metadata of a bug or lesson. */
export interface PartHead {
  /** The parent page: bugs or lessons. */
  page: string;
  name: string;
  title: string;
  description: string;
  /** The content to show until the engine has loaded. */
  html: string;
}

/** Loads the functions that render pages without a browser. */
export async function prerenderer(): Promise<{ prerender: () => string; parts: () => PartHead[] }> {
  const server = await createServer({
    configFile: false,
    appType: "custom",
    optimizeDeps: { noDiscovery: true }, // no browser loads anything from this server
    server: { middlewareMode: true },
  });
  try {
    return (await server.ssrLoadModule("/src/entry/prerender.tsx")) as never;
  } finally {
    await server.close();
  }
}

/** Emits a page for each bug and lesson, because the crawlers that generate link previews run no scripts. */
export function partPages(): Plugin {
  return {
    name: "part-pages",
    apply: "build",
    enforce: "post",
    async generateBundle(_, bundle) {
      const { parts } = await prerenderer();
      for (const part of parts()) {
        const whole = bundle[`${part.page}.html`];
        if (whole?.type !== "asset") throw new Error(`the build has no ${part.page}.html`);
        const source = partPage(String(whole.source), part);
        this.emitFile({ type: "asset", fileName: `${part.page}/${part.name}.html`, source });
      }
    },
  };
}

/** Derives the HTML of a subpage from its parent page. */
function partPage(whole: string, { name, title, description, html }: PartHead): string {
  const replace = (page: string, [from, to]: [RegExp, string]) => {
    if (!from.test(page)) throw new Error(`the parent page does not match ${from}`);
    return page.replace(from, () => to);
  };
  const changes: [RegExp, string][] = [
    [/<html lang="en">/, `<html lang="en" data-part="${name}">`],
    [/(?<=<title>).*(?=<\/title>)/, `${escaped(title)} · Castaway`],
    [/(?<=<meta name="description" content=").*?(?=")/, escaped(description)],
    [/(?<=<meta property="og:title" content=").*?(?=")/, escaped(title)],
    [/(?<=<meta property="og:description" content=").*?(?=")/, escaped(description)],
    [/(?<=<div id="app">)/, html],
  ];
  return changes.reduce(replace, whole).replaceAll('="./', '="../');
}

function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll('"', "&quot;").replaceAll("<", "&lt;");
}
