import type { Plugin } from "vite";

/** Puts the front page's style into its HTML, so that the first picture needs nothing else. */
export function styleInside(): Plugin {
  return {
    name: "style-inside",
    apply: "build",
    transformIndexHtml: {
      order: "post",
      handler: (html, { filename, bundle }) => {
        if (!filename.endsWith("index.html")) return html;
        return html.replace(/<link rel="stylesheet"[^>]* href="\.\/([^"]+)">/, (_, name) => {
          const file = bundle?.[name];
          if (file?.type !== "asset") throw new Error(`the build has no ${name}`);
          return `<style>${String(file.source).trim()}</style>`;
        });
      },
    },
  };
}
