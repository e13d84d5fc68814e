import { basename } from "node:path";
import type { Plugin } from "vite";
import { loadPrerenderer } from "./subpages.ts";

/** Prerenders the pages that don't depend on their fragment: the front page and Learn. */
export function prerenderPages(): Plugin {
  return {
    name: "prerendered",
    apply: "build",
    async transformIndexHtml(html, { filename }) {
      const { prerender } = await loadPrerenderer();
      return html.replace(
        '<div id="app"></div>',
        () => `<div id="app">${prerender(basename(filename))}</div>`,
      );
    },
  };
}
