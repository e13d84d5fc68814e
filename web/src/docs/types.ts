// What the build derives from the Markdown. URLs begin with "./", which stands for the site's root.

export interface Link {
  title: string;
  url: string;
}

/** A group of links in the navigation. The first group has no title. */
export interface NavSection {
  title: string;
  links: Link[];
}

/** A heading, and the plain text up to the next one. */
export interface Section {
  id: string;
  depth: number;
  heading: string;
  text: string;
}

/** A guide, or a source file or folder that a guide links to. */
export interface DocsPage extends Link {
  description: string;
  html: string;
  sections: Section[];
}

/** A section in search.json. `page` is the title of its page. */
export interface SearchEntry {
  url: string;
  page: string;
  heading: string;
  text: string;
}
