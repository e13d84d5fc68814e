// The visitor's own tables and answers.
import { Shelf } from "../shared/storage";
import { examples, formatText, parseLink } from "./table";

const shelfOf = (name: string) => new Shelf(`castaway.logs.${name}`);

/** The tables, as links. */
export const tableShelf = () => shelfOf("table");

/** Returns the table that this tab edited last, or else the newest of any tab. */
export const lastTable = () => (tableShelf().current ?? tableShelf().versions()[0])?.text;

/** The text that the visitor was editing when the page showed the table `link`. It may be malformed. */
export const textShelf = (link: string) => shelfOf(`text.${encodeURIComponent(link)}`);

/** The answers to a generated position, as URL parameters. */
export const answerShelf = (position: string) => shelfOf(`answer.${position}`);

/** Makes the next edit begin a new table, and keeps the one on the screen. */
export const keepTable = () => tableShelf().open();

/** Saves an edit of the table `from`. An example isn't the visitor's work, so switching to one saves nothing. */
export function saveTable(from: string, to: string): void {
  if (!Object.values(examples).includes(to)) tableShelf().save(to, from);
}

/**
 * Saves the editor's text along with the table `to`, unless the page would write that table in the same way. It takes
 * the place of `shown`, the text that the editor had with the table `from`.
 */
export function saveText(from: string, shown: string | undefined, to: string, text = ""): void {
  const table = parseLink(to);
  const kept = table && text === formatText(table) ? "" : text;
  if (from !== to) textShelf(from).save("", shown);
  textShelf(to).save(kept, from === to ? shown : undefined);
}
