import type { ComponentChildren } from "preact";
import { docsUrl, pageUrl } from "./site";
import { isSourcePublic, sourceUrl } from "./source";

/** The header of every page. `children` are the page's own tools, which appear next to the site's name. */
export function SiteHeader(props: { current?: "Learn" | "Lab" | "Docs"; children?: ComponentChildren }) {
  const links = {
    Learn: pageUrl("learn"),
    Lab: pageUrl("lab"),
    Testing: pageUrl("front", "test"),
    Docs: docsUrl(),
    Source: isSourcePublic ? sourceUrl : "",
  };
  return (
    <header class="site-header">
      <a class="brand" href={pageUrl("front")}>
        cas<b>taway</b>
      </a>
      {props.children && <div class="page-tools">{props.children}</div>}
      <Links label="Site" links={links} current={props.current} />
    </header>
  );
}

/** The footer of every page. If a page fills the window, the footer lies just below it. */
export function SiteFooter() {
  const links = {
    Install: docsUrl("install"),
    Terminal: pageUrl("terminal"),
    Changelog: docsUrl("changelog"),
  };
  return (
    <footer class="site-footer">
      <p>Apache 2.0. No accounts, cookies, or telemetry. Not affiliated with etcd or the CNCF.</p>
      <Links label="More pages" links={links} />
    </footer>
  );
}

/** Lists links by name, leaving out those whose URL is "". */
function Links(props: { label: string; links: Record<string, string>; current?: string | undefined }) {
  const links = Object.entries(props.links).filter(([, url]) => url !== "");
  return (
    <nav aria-label={props.label}>
      {links.map(([name, url]) => (
        <a key={name} href={url} aria-current={name === props.current ? "true" : undefined}>
          {name}
        </a>
      ))}
    </nav>
  );
}
