/** Splits a line of Go or JavaScript at its comments, strings, and keywords. The guides' highlighter is too large. */
const token = /(\/\/.*|"[^"]*"|\b(?:func|for|if|await|const|import|from)\b)/;

const classOf = (text: string) =>
  text.startsWith("//") ? "comment" : text.startsWith('"') ? "string" : "keyword";

interface CodeProps {
  code: string;
  /** If set, the lines are numbered from here. */
  firstLine?: number;
  markedLine?: number;
}

export function Code({ code, firstLine, markedLine }: CodeProps) {
  return (
    <pre class="code">
      {code.split("\n").map((line, i) => (
        <span key={i} class={firstLine && firstLine + i === markedLine ? "line marked" : "line"}>
          {firstLine && <i aria-hidden="true">{firstLine + i}</i>}
          <code>
            {line.split(token).map((text, position) =>
              position % 2 === 1 ? (
                <span key={position} class={classOf(text)}>
                  {text}
                </span>
              ) : (
                // On a phone, a chain of calls should break after a dot.
                text.split(".").map((name, j) => (j === 0 ? name : [".", <wbr key={j} />, name]))
              ),
            )}
            {"\n"}
          </code>
        </span>
      ))}
    </pre>
  );
}

/** Commands in a terminal, followed by the output of the last one. */
export function Console({ commands, output = "" }: { commands: string[]; output?: string }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it can scroll.
    <pre class="terminal console" tabIndex={0}>
      {commands.map((command) => (
        <b key={command} class="command">
          {`${command}\n`}
        </b>
      ))}
      {output}
    </pre>
  );
}
