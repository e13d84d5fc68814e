import { useLayoutEffect, useRef } from "preact/hooks";
import type { Line } from "../../engine/answer";
import type { Level } from "./level";

const inputId = (index: number) => `answer-line-${index}`;

/** Moves the cursor into a line of the answer. */
function focusLine(index: number, column?: number): void {
  const input = document.getElementById(inputId(index));
  if (!(input instanceof HTMLInputElement)) return;
  input.focus();
  if (column !== undefined) input.setSelectionRange(column, column);
}

const samePart = (a: Line | undefined, b: Line) => a?.blank === b.blank && a.part === b.part;

/** The fields of the transactions. Within a part, they behave like the lines of a text editor. */
export function Editor({ level }: { level: Level }) {
  const { mistakes } = level;
  const lines = level.place.typed;
  useLayoutEffect(() => mistakes?.[0] && focusLine(mistakes[0].line), [mistakes]);
  // Lines are keyed by position, so the cursor can move only after the new ones are rendered.
  const cursor = useRef<[line: number, column: number] | null>(null);
  useLayoutEffect(() => {
    if (cursor.current) focusLine(...cursor.current);
    cursor.current = null;
  });

  /** Replaces `count` lines by any number of lines in the same part. */
  const replace = (index: number, count: number, texts: string[]) =>
    level.edit({
      typed: lines.toSpliced(
        index,
        count,
        ...texts.map((text) => ({ ...(lines[index] as Line), text: straightenQuotes(text) })),
      ),
    });
  /** Replaces the selection by text with line breaks. */
  const insert = (index: number, input: HTMLInputElement, text: string) => {
    const head = (input.value.slice(0, input.selectionStart ?? 0) + text).split(/\r?\n/);
    const last = head.pop() ?? "";
    cursor.current = [index + head.length, last.length];
    replace(index, 1, [...head, last + input.value.slice(input.selectionEnd ?? 0)]);
  };
  const onKeyDown = (event: KeyboardEvent, index: number, line: Line) => {
    const input = event.target as HTMLInputElement;
    const above = lines[index - 1];
    if (event.isComposing) return;
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) level.submit?.();
    else if (event.key === "Enter" && input.value.trim() !== "") insert(index, input, "\n");
    else if (event.key === "Enter" || event.key === "ArrowDown") focusLine(index + 1);
    else if (event.key === "ArrowUp") focusLine(index - 1);
    else if (event.key === "Backspace" && input.selectionEnd === 0 && above && samePart(above, line)) {
      cursor.current = [index - 1, above.text.length];
      replace(index - 1, 2, [above.text + line.text]);
    } else return;
    event.preventDefault();
  };
  const onPaste = (event: ClipboardEvent, index: number) => {
    const text = event.clipboardData?.getData("text").trim() ?? "";
    if (!text.includes("\n")) return;
    event.preventDefault();
    insert(index, event.target as HTMLInputElement, text);
  };

  const drawLine = (line: Line, index: number) => {
    const position = lines.slice(0, index).filter((other) => samePart(other, line)).length;
    const alone = position === 0 && !samePart(lines[index + 1], line);
    const mistake = mistakes?.find((m) => m.line === index);
    const empty = line.part === "if" ? ["always", "another compare"] : ["do nothing", "another request"];
    return (
      <div key={index}>
        <label for={inputId(index)}>{position === 0 ? line.part : line.part === "if" && "and"}</label>
        <input
          id={inputId(index)}
          value={line.text}
          placeholder={empty[alone ? 0 : 1]}
          aria-label={`${line.blank}: ${line.part}${position > 0 ? `, line ${position + 1}` : ""}`}
          aria-invalid={mistake !== undefined}
          aria-describedby={mistake && `${inputId(index)}-mistake`}
          autocomplete="off"
          autocapitalize="off"
          autoCorrect="off"
          spellcheck={false}
          onInput={(event) => replace(index, 1, [event.currentTarget.value])}
          onKeyDown={(event) => onKeyDown(event, index, line)}
          onPaste={(event) => onPaste(event, index)}
        />
        {mistake && <p id={`${inputId(index)}-mistake`}>{mistake.text}</p>}
      </div>
    );
  };

  return (
    <>
      {level.text.blanks?.map(({ name, note }) => (
        <fieldset key={name} class="story-rule c-editor">
          <legend>
            {name} <span>{note}</span>
          </legend>
          {lines.map((line, index) => line.blank === name && drawLine(line, index))}
        </fieldset>
      ))}
    </>
  );
}

/** Undoes the smart punctuation of phones and slides, which would silently become part of a key. */
function straightenQuotes(text: string): string {
  return text.replace(/[“”]/g, '"').replace(/[‘’]/g, "'").replaceAll("—", "--");
}

/** A summary of etcdctl's syntax for transactions. */
export function SyntaxHelp() {
  const rows = [
    ['value("k") = "text"', "Compares the value’s bytes. Always false if the key doesn’t exist."],
    ['mod("k") = "7"', "The revision of the key’s last change."],
    ['create("k") = "0"', "The revision that created the key."],
    ['version("k") > "1"', "How many times the key has been written, starting at 1."],
    ['lease("k") = "1f"', "The ID of the key’s lease."],
    ["put k text", "Writes a key. Add --lease=ID to attach it to a lease."],
    ["get k", "Reads a key. Add --prefix to read all keys starting with k."],
    ["del k", "Deletes a key. Also accepts --prefix."],
  ];
  return (
    <details class="notes" onToggle={(event) => event.currentTarget.scrollIntoView({ block: "nearest" })}>
      <summary>What can I type? Enter adds a line.</summary>
      <dl>
        {rows.map(([code, meaning]) => (
          <div key={code}>
            <dt>
              <code>{code}</code>
            </dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
      <p>
        The operators are <code>=</code>, <code>!=</code>, <code>&lt;</code>, and <code>&gt;</code>. If a key
        doesn’t exist, all its numbers are 0. The <b>then</b> branch runs if every compare is true.
      </p>
      <p>
        Write <code>$v</code> for a variable and <code>$v+1</code> for a sum. <kbd>Ctrl</kbd>+<kbd>Enter</kbd>{" "}
        starts the attack.
      </p>
    </details>
  );
}
