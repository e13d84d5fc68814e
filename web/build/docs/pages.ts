// Decides which files of the repository appear on the site, and where. Paths are relative to the repository's root.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { posix } from "node:path";
import { fileURLToPath } from "node:url";
import { imageMeta } from "image-meta";
import type { DocsPage, SearchEntry, SearchKind } from "../../src/docs/types.ts";
import { isSourcePublic, sourceUrl } from "../../src/shared/source.ts";
import { escapeHtml } from "../subpages.ts";
import { codeBlock, isLanguage } from "./code.ts";
import { labUrl } from "./lab-link.ts";
import { type Resolver, readNavigation, renderMarkdown } from "./markdown.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const read = (path: string) => readFileSync(root + path, "utf8");
const extension = (path: string) => posix.extname(path).slice(1);

const rootGuides = ["CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md"];
const isGuide = (path: string) => /^docs\/.*\.md$/.test(path) || rootGuides.includes(path);
const isImage = (path: string) => /\.(png|gif|svg)$/.test(path);

/** How much of a linked file is shown, and how much of a linked folder's files together. */
const maxSourceBytes = 50_000;

/** The files that already have a page on the site. */
const ownPages: [RegExp, string][] = [
  [/^docs$/, "./docs/index.html"],
  [/^examples\/bugs$/, "./learn.html#bugs"],
  [/^examples\/bugs\/(.*)\.md$/, "./bugs/$1.html"],
  [/^examples\/questions$/, "./learn.html#questions"],
  [/^examples\/questions\/(.*)\.scenario$/, "./questions/$1.html"],
  [/^teach\/lessons\/en\/(.*)\.md$/, "./lessons/$1.html"],
  [/^teach\/exercises\/(cas-.*)\.task$/, "./lessons/$1.html"],
];

/** Renders the guides, and all that they link to. A dead link stays dead, for test/links.test.ts to report. */
export function renderDocs() {
  const inDocs = readdirSync(`${root}docs`, { recursive: true }).map((name) => `docs/${name}`);
  // The exercises' pages link to their Go tests. Rendering adds each linked path to this set.
  const wanted = new Set([...inDocs.filter(isGuide).sort(), ...rootGuides, "examples/exercises"]);

  const pages: DocsPage[] = [];
  const images = new Map<string, Uint8Array>();
  const searchEntries: SearchEntry[] = [];
  for (const path of wanted) {
    if (isImage(path)) {
      images.set(urlOf(path), readFileSync(root + path));
      continue;
    }
    const page = { ...renderPath(path, wanted), url: urlOf(path) };
    pages.push(page);
    if (isGuide(path)) searchEntries.push(...sectionEntries(page, searchKindOf(path)));
  }

  const navigation = readNavigation(read("docs/README.md"), resolverIn("docs", wanted));
  return { pages, images, navigation, searchEntries };
}

function urlOf(path: string): string {
  if (rootGuides.includes(path)) return `./docs/${path.toLowerCase().replace(/md$/, "html")}`;
  if (isGuide(path)) return `./${path.replace(/README\.md$/, "index.md").replace(/md$/, "html")}`;
  if (isImage(path)) return `./docs/${path.replace(/^docs\//, "")}`;
  // Many hosts refuse to serve a name that begins with a dot.
  return `./docs/source/${path}.html`.replaceAll("/.", "/dot-");
}

/** Resolves links that are relative to `folder`, and adds their targets to `wanted`. */
function resolverIn(folder: string, wanted: Set<string>): Resolver {
  const find = (href: string) => {
    const path = posix.join(folder, href.replace(/\/?(#.*)?$/, ""));
    return !path.startsWith("..") && existsSync(root + path) ? path : undefined;
  };
  return {
    url(href) {
      if (!isSourcePublic && href.startsWith(sourceUrl)) return "";
      const path = /^(#|\w+:)/.test(href) ? undefined : find(href);
      if (!path) return href;

      const ownPage = ownPages.find(([pattern]) => pattern.test(path));
      if (ownPage) return path.replace(...ownPage);
      if (extension(path) === "scenario") return labUrl(read(path));

      wanted.add(path);
      return urlOf(path) + (extension(path) === "md" ? href.replace(/^[^#]*/, "") : "");
    },
    imageSize(href) {
      const path = find(href);
      return path ? imageMeta(readFileSync(root + path)) : {};
    },
  };
}

/** Reads a guide, omitting the parts between `<!-- public -->` and `<!-- /public -->` while they wouldn't work. */
function readMarkdown(path: string): string {
  return isSourcePublic ? read(path) : read(path).replace(/^<!-- public -->$.*?^<!-- \/public -->$/gms, "");
}

function renderPath(path: string, wanted: Set<string>): Omit<DocsPage, "url"> {
  if (extension(path) === "md")
    return renderMarkdown(readMarkdown(path), resolverIn(posix.dirname(path), wanted));

  const isFolder = statSync(root + path).isDirectory();
  const description = `A ${isFolder ? "folder" : "file"} in Castaway's source code.`;
  const heading = `<h1 class="path">${escapeHtml(path).replaceAll("/", "/<wbr>")}</h1>`;
  const body = isFolder ? folderHtml(path, resolverIn(path, wanted)) : fileHtml(path);
  return { title: path, description, html: `${heading}<p>${description}</p>${body}`, sections: [] };
}

function fileHtml(path: string): string {
  const text = read(path).trimEnd();
  const note =
    text.length > maxSourceBytes ? "<p>This file is long, so only the beginning is shown.</p>" : "";
  return note + codeBlock(text.slice(0, maxSourceBytes), extension(path));
}

/** Lists a folder. Its source files get pages until the limit is reached; its subfolders get none. */
function folderHtml(path: string, resolver: Resolver): string {
  const names = readdirSync(root + path).filter((name) => !/^(\.|__pycache__|node_modules)/.test(name));
  let bytesLeft = maxSourceBytes;
  let note = "";
  const items = names.sort().map((name) => {
    const file = statSync(`${root}${path}/${name}`);
    const isText = file.isFile() && (isLanguage(extension(name)) || extension(name) === "txt");
    if (!isText || file.size > bytesLeft) {
      note = "<p>Entries without a link are available in your copy of Castaway.</p>";
      return `<li>${escapeHtml(name)}${file.isDirectory() ? "/" : ""}</li>`;
    }
    bytesLeft -= file.size;
    return `<li><a href="${escapeHtml(resolver.url(name))}">${escapeHtml(name)}</a></li>`;
  });
  return `<ul class="folder">${items.join("")}</ul>${note}`;
}

function searchKindOf(path: string): SearchKind {
  if (/^docs\/(README|quickstart|concepts)\.md$/.test(path)) return "introduction";
  if (/^docs\/learn\/(terminal|tutorials|playground)\.md$/.test(path)) return "tutorial";
  if (/^docs\/teach\/(lecture|homework|grading)\.md$/.test(path)) return "teaching";
  if (/^(docs\/internals\/|CONTRIBUTING)/.test(path)) return "internals";
  return /^(docs\/reference\/|CHANGELOG|SECURITY)/.test(path) ? "reference" : "guide";
}

function sectionEntries({ url, title, sections }: DocsPage, kind: SearchKind): SearchEntry[] {
  return sections.map(({ id, depth, heading, text, emphasized }) => ({
    kind,
    url: depth > 1 ? `${url}#${id}` : url,
    page: title,
    heading,
    text,
    ...(kind === "introduction" && { defines: emphasized }),
  }));
}
