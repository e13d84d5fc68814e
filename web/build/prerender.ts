import type { Plugin } from "vite";
import { loadPrerenderer } from "./subpages.ts";

/** Prerenders the front page into index.html. */
export function prerenderFrontPage(): Plugin {
  return {
    name: "prerendered",
    apply: "build",
    async transformIndexHtml(html, { filename }) {
      if (!filename.endsWith("index.html")) return html;
      const { prerender } = await loadPrerenderer();
      return html.replace('<div id="app"></div>', () => `<div id="app">${prerender()}</div>`);
    },
  };
}
