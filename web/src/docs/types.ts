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
  /** The words in bold or italics. */
  emphasized: string;
}

/** A guide, or a source file or folder that a guide links to. */
export interface DocsPage extends Link {
  description: string;
  html: string;
  sections: Section[];
}

/** What a search result belongs to. The index, the quickstart and the concepts are the introduction. */
export type SearchKind =
  | "introduction"
  | "tutorial"
  | "guide"
  | "lesson"
  | "question"
  | "reference"
  | "teaching"
  | "bug"
  | "internals";

/** A section, a lesson, a question or a known bug in search.json. `page` is the title of its page, or says what it is. */
export interface SearchEntry {
  kind: SearchKind;
  url: string;
  page: string;
  heading: string;
  text: string;
  /** The terms that a section of the introduction defines. */
  defines?: string;
}
