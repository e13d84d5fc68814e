// The frame of a page of the documentation. It is rendered only at build time; start.tsx adds the behaviour.
import { SiteFooter, SiteHeader } from "../shared/site-header";
import type { DocsPage, Link, NavSection, Section } from "./types";

export function DocsLayout({ page, navigation }: { page: DocsPage; navigation: NavSection[] }) {
  const links = navigation.flatMap((group) => group.links);
  const position = links.findIndex((link) => link.url === page.url);
  const current = links[position] ?? findFolderLink(links, page.url);
  const group = navigation.find((g) => current && g.links.includes(current));
  const headings = page.sections.filter(({ depth }) => depth === 2 || depth === 3);

  return (
    <>
      <a class="skip-link" href="#docs-main">
        Skip to content
      </a>
      <SiteHeader current="Docs" />
      <div class="docs">
        <Sidebar navigation={navigation} current={current} />
        <main id="docs-main">
          {headings.length > 1 && (
            <details class="contents">
              <summary>On this page</summary>
              <Contents headings={headings} />
            </details>
          )}
          {group?.title && <p class="group-name">{group.title}</p>}
          <article dangerouslySetInnerHTML={{ __html: page.html }} />
          {position >= 0 && (
            <nav class="neighbours" aria-label="Previous and next page">
              <Neighbour rel="prev" label="Previous" link={links[position - 1]} />
              <Neighbour rel="next" label="Next" link={links[position + 1]} />
            </nav>
          )}
        </main>
        {headings.length > 1 && (
          <nav class="contents" aria-label="On this page">
            <p>On this page</p>
            <Contents headings={headings} />
          </nav>
        )}
      </div>
      <SiteFooter />
    </>
  );
}

/** Returns the link that stands for a page that is not listed: the index of its folder in docs, or another page there. */
function findFolderLink(links: Link[], url: string): Link | undefined {
  const folder = `${url.split("/", 3).join("/")}/`;
  const inFolder = links.filter((link) => link.url.startsWith(folder));
  return inFolder.find((link) => link.url === `${folder}index.html`) ?? inFolder[0];
}

function Sidebar({ navigation, current }: { navigation: NavSection[]; current: Link | undefined }) {
  return (
    <nav class="sidebar" aria-label="Documentation">
      <div class="sidebar-buttons">
        <button type="button" class="menu-button" aria-expanded="false" aria-controls="docs-pages">
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d="M2 4h12M2 8h12M2 12h12" />
          </svg>
          Menu
        </button>
        <button type="button" class="search-button" aria-keyshortcuts="/ Control+K Meta+K">
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <circle cx="7" cy="7" r="4.5" />
            <path d="m10.5 10.5 4 4" />
          </svg>
          Search <kbd>/</kbd>
        </button>
      </div>
      <div id="docs-pages">
        {navigation.map(({ title, links }) => (
          <div key={title}>
            {title && <p>{title}</p>}
            <ul>
              {links.map((link) => (
                <li key={link.url}>
                  <a href={link.url} aria-current={link === current ? "page" : undefined}>
                    {link.title}
                  </a>
                </li>
              ))}
            </ul>
          </div>
        ))}
      </div>
    </nav>
  );
}

function Contents({ headings }: { headings: Section[] }) {
  return (
    <ul>
      {headings.map(({ id, depth, heading }) => (
        <li key={id} class={depth > 2 ? "nested" : undefined}>
          <a href={`#${id}`}>{heading}</a>
        </li>
      ))}
    </ul>
  );
}

function Neighbour({ rel, label, link }: { rel: string; label: string; link: Link | undefined }) {
  if (!link) return null;
  return (
    <a rel={rel} href={link.url}>
      <small>{label}</small> {link.title}
    </a>
  );
}
