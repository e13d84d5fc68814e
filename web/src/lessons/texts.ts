/** A heading with what stands below it. */
interface Section {
  head: string;
  text: Block[];
}

/** A paragraph, or the items of a list. Their parts are still marked; see Words. */
export type Block = string | string[];

/** The text of a lesson. */
export interface LessonText {
  /** The name of its file, such as 04-two-leaders. */
  name: string;
  number: number;
  title: string;
  minutes: number;
  /** What somebody can do after the lesson. */
  after: string;
  intro: Block[];
  /** What to do for each goal. */
  goals: Section[];
  happened: Section;
  /** The notes for the lecturer: a label and what stands behind it. */
  notes: [label: string, text: string][];
}

/** Reads a text of the form that docs/teach/lessons.md describes. */
export function parse(name: string, text: string): LessonText {
  const [top = "", ...rest] = text.split(/^## /m);
  const [title = "", ...intro] = blocks(top.replace(/^# /, ""));
  const sections = rest.map((part) => {
    const [head = "", ...below] = blocks(part);
    return { head: String(head), text: below };
  });
  const lecturer = sections.pop()?.text.flat() ?? [];
  const happened = sections.pop() ?? { head: "", text: [] };
  const notes = lecturer.map((line): [string, string] => {
    const [label = "", ...words] = line.split(": ");
    return [label, words.join(": ")];
  });
  const note = (label: string) => notes.find(([l]) => l === label)?.[1] ?? "";
  return {
    name,
    number: Number.parseInt(name, 10),
    title: String(title),
    minutes: Number(note("Minutes")),
    after: note("After it"),
    intro,
    goals: sections,
    happened,
    notes: notes.filter(([label]) => label !== "After it"),
  };
}

function blocks(text: string): Block[] {
  return text
    .trim()
    .split(/\n\s*\n|(?<=^[^\n]*)\n(?=- )/)
    .map((block) => {
      const lines = block.split(/^- /m).map((line) => line.replace(/\s+/g, " ").trim());
      return lines.length > 1 ? lines.slice(1) : (lines[0] ?? "");
    });
}
