import type { Block } from "./texts";

const marks = /(\*\*.+?\*\*|`.+?`|\[.+?\]\(.+?\))/;

/** Keeps what belongs together on one line, such as x = 1. */
function unbroken(text: string): string {
  return text.replace(/ = /g, "\u00a0=\u00a0");
}

/** A line of text with its marks: bold for a new term, code, links. */
export function Words({ text }: { text: string }) {
  return (
    <>
      {unbroken(text)
        .split(marks)
        .map((part, i) => {
          const [, words, address = ""] = /^\[(.+)\]\((.+)\)$/.exec(part) ?? [];
          if (words)
            return (
              <a key={i} href={address}>
                {words}
              </a>
            );
          if (part.startsWith("**")) return <b key={i}>{part.slice(2, -2)}</b>;
          if (part.startsWith("`")) return <code key={i}>{part.slice(1, -1)}</code>;
          return part;
        })}
    </>
  );
}

/** Paragraphs and lists. */
export function Text({ blocks }: { blocks: readonly Block[] }) {
  return (
    <>
      {blocks.map((block) =>
        typeof block === "string" ? (
          <p key={block}>
            <Words text={block} />
          </p>
        ) : (
          <ul key={block[0]}>
            {block.map((item) => (
              <li key={item}>
                <Words text={item} />
              </li>
            ))}
          </ul>
        ),
      )}
    </>
  );
}
