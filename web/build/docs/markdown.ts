import Slugger from "github-slugger";
import { Marked, type MarkedToken, Renderer, type Token, type Tokens } from "marked";
import type { DocsPage, NavSection, Section } from "../../src/docs/types.ts";
import { escapeHtml } from "../subpages.ts";
import { codeBlock } from "./code.ts";

/** Finds on the site what a Markdown file refers to. */
export interface Resolver {
  /** Returns a link's URL, or "" to show only its text. */
  url(href: string): string;
  imageSize(href: string): { width?: number | undefined; height?: number | undefined };
}

/** Renders a Markdown file, with the anchors that GitHub would give its headings. */
export function renderMarkdown(source: string, resolver: Resolver): Omit<DocsPage, "url"> {
  const slugger = new Slugger();
  const sections: Section[] = [];
  const marked = new Marked({
    renderer: {
      heading({ tokens, depth }) {
        const heading = plainText(tokens);
        const id = slugger.slug(heading);
        sections.push({ id, depth, heading, text: "", emphasized: "" });
        const anchor =
          depth > 1 ? `<a class="anchor" href="#${id}" aria-label="Link to this section"></a>` : "";
        return `<h${depth} id="${id}">${this.parser.parseInline(tokens)}${anchor}</h${depth}>\n`;
      },
      link({ href, tokens }) {
        const url = escapeHtml(resolver.url(href));
        const text = this.parser.parseInline(tokens);
        const hint = url.includes("lab.html#s=") ? ' title="Open in the lab"' : "";
        return url ? `<a href="${url}"${hint}>${text}</a>` : text;
      },
      image({ href, text }) {
        const url = escapeHtml(resolver.url(href));
        const { width, height } = resolver.imageSize(href);
        const size = width ? ` width="${width}" height="${height}"` : "";
        return `<a href="${url}"><img src="${url}" alt="${escapeHtml(text)}"${size} loading="lazy"></a>`;
      },
      table(token) {
        const table = Renderer.prototype.table.call(this, token).replaceAll("<th></th>", "<td></td>");
        return `<div class="table" tabindex="0">${table}</div>\n`;
      },
      // A line must not end after the dashes of a flag.
      codespan: ({ text }) => /^-\S{1,28}$/.test(text) && `<code class="flag">${escapeHtml(text)}</code>`,
      code: ({ text, lang = "" }) => codeBlock(text, lang.replace(/ .*/, "")),
      html: ({ text }) => escapeHtml(text.replace(/<!--.*?-->/gs, "")),
    },
  });

  const blocks = marked.lexer(source);
  let html = "";
  for (const block of blocks) {
    html += marked.parser([block]);
    const section = sections.at(-1);
    if (!section || block.type === "heading" || isListOfPages(block)) continue;

    section.text = `${section.text} ${plainText([block])}`.trim();
    marked.walkTokens([block], (token) => {
      if (token.type === "strong" || token.type === "em") section.emphasized += `${plainText([token])} `;
    });
  }

  const description = plainText(blocks.filter((block) => block.type === "paragraph").slice(0, 1));
  return { title: sections[0]?.heading ?? "", description, html, sections };
}

/** A list of other pages only repeats what those say, so the search omits it. */
const isListOfPages = (block: Token) =>
  block.type === "list" &&
  (block as Tokens.List).items.every((item) => /^\[.*?\]\(\S+\.md\)(:|$)/.test(item.text));

/**
 * Reads the navigation from the index page. A `##` heading starts a group, which has the first link of each list item.
 * Before the first such heading, the links of paragraphs count too.
 */
export function readNavigation(source: string, resolver: Resolver): NavSection[] {
  const linksIn = (tokens: Token[]): NavSection["links"] =>
    (tokens as MarkedToken[]).flatMap((token) => {
      if (token.type !== "link") return "tokens" in token ? linksIn(token.tokens ?? []) : [];
      const title = plainText(token.tokens);
      return [{ title, url: resolver.url(token.href) }];
    });

  const opening: NavSection = { title: "", links: [{ title: "Overview", url: resolver.url("README.md") }] };
  const groups: NavSection[] = [];
  for (const block of new Marked().lexer(source) as MarkedToken[]) {
    const group = groups.at(-1) ?? opening;
    if (block.type === "heading" && block.depth === 2)
      groups.push({ title: plainText(block.tokens), links: [] });
    else if (block.type === "list")
      group.links.push(...block.items.flatMap((item) => linksIn([item]).slice(0, 1)));
    else if (group === opening) group.links.push(...linksIn([block]));
  }

  const all = [opening, ...groups];
  const isDocsPage = (url: string) => /^\.\/docs\/[^#]*$/.test(url);
  for (const group of all) group.links = group.links.filter(({ url }) => isDocsPage(url));
  for (const link of opening.links) link.title = link.title.replace(/^./, (letter) => letter.toUpperCase());
  return all.filter(({ links }) => links.length > 0);
}

function plainText(tokens: Token[]): string {
  const textOf = (token: MarkedToken): string => {
    switch (token.type) {
      case "html":
      case "image":
        return "";
      case "list":
        return token.items.map((item) => item.tokens.map((block) => plainText([block])).join(" ")).join(" ");
      case "table":
        return token.rows
          .flat()
          .map((cell) => plainText(cell.tokens))
          .filter((text) => text !== "")
          .join(" · ");
      default:
        if ("tokens" in token && token.tokens) return plainText(token.tokens);
        return "text" in token ? token.text : " ";
    }
  };
  return (tokens as MarkedToken[]).map(textOf).join("").replace(/\s+/g, " ");
}
