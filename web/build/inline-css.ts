import type { Plugin } from "vite";

/** Inlines the front page's CSS, so that the first paint needs no further request. */
export function inlineFrontCss(): Plugin {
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
