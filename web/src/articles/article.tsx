import type { ComponentChildren } from "preact";
import { EmbedButton } from "../shared/embed-button";
import { pageUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";

/** The sections of Learn that list articles. Each name is also that of the page that shows them. */
const sectionTitles = { questions: "Questions", bugs: "Known bugs" };

export type Section = keyof typeof sectionTitles;

/** A link to another article of the same section. */
export interface Related {
  name: string;
  title: string;
  picture: ComponentChildren;
}

interface Props {
  section: Section;
  /** The group within the section, such as "Elections". */
  group: string;
  title: string;
  summary: ComponentChildren;
  /** The demonstration, followed by any further text. */
  children: ComponentChildren;
  related: Related[];
}

/** The page of a question or a known bug. */
export function Article({ section, group, title, summary, children, related }: Props) {
  return (
    <>
      <SiteHeader current="Learn" />
      <main class="article">
        <p class="breadcrumb">
          <a href={pageUrl("learn", section)}>{sectionTitles[section]}</a> / {group}
        </p>
        <h1>{title}</h1>
        <p class="summary">{summary}</p>
        {children}
        <EmbedButton title={title} />
        <section class="related">
          <h2>Related {sectionTitles[section].toLowerCase()}</h2>
          <div class="tiles">
            {related.map(({ name, title, picture }) => (
              <a key={name} class="tile" href={pageUrl(section, name)}>
                {picture}
                {title}
              </a>
            ))}
          </div>
        </section>
      </main>
      <SiteFooter />
    </>
  );
}

/** Returns up to three items that follow `item` in its group, wrapping around so that each one is linked from another. */
export function neighborsOf<T>(item: T, group: readonly T[]): T[] {
  const index = group.indexOf(item);
  return [...group.slice(index + 1), ...group.slice(0, index)].slice(0, 3);
}
