import { useLayoutEffect, useRef } from "preact/hooks";
import type { Blank, Line } from "../engine/exercise";
import type { Attempt } from "./attempt";

const inputId = (index: number) => `answer-line-${index}`;

/** Moves the cursor into a line of the answer. */
export function focusLine(index: number, column?: number): void {
  const input = document.getElementById(inputId(index));
  if (!(input instanceof HTMLInputElement)) return;
  input.focus();
  if (column !== undefined) input.setSelectionRange(column, column);
}

const samePart = (a: Line | undefined, b: Line) => a?.blank === b.blank && a.part === b.part;

/** The fields of one transaction. Within a part, they behave like the lines of a text editor. */
export function TransactionEditor({ attempt, blank }: { attempt: Attempt; blank: Blank }) {
  const lines = attempt.lines.value;
  const schedule = attempt.outdated.value ? null : attempt.schedule.value;
  // Lines are keyed by position, so the cursor can move only after the new ones are rendered.
  const cursor = useRef<[line: number, column: number] | null>(null);
  useLayoutEffect(() => {
    if (cursor.current) focusLine(...cursor.current);
    cursor.current = null;
  });

  /** Replaces the selection by text with line breaks. */
  const insert = (index: number, input: HTMLInputElement, text: string) => {
    const head = (input.value.slice(0, input.selectionStart ?? 0) + text).split(/\r?\n/);
    const last = head.pop() ?? "";
    cursor.current = [index + head.length, last.length];
    attempt.replace(index, [...head, last + input.value.slice(input.selectionEnd ?? 0)]);
  };
  const onKeyDown = (event: KeyboardEvent, index: number, line: Line) => {
    const input = event.target as HTMLInputElement;
    const above = lines[index - 1];
    if (event.isComposing) return;
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) input.form?.requestSubmit();
    else if (event.key === "Enter" && input.value.trim() !== "") insert(index, input, "\n");
    else if (event.key === "Enter" || event.key === "ArrowDown") focusLine(index + 1);
    else if (event.key === "ArrowUp") focusLine(index - 1);
    else if (event.key === "Backspace" && input.selectionEnd === 0 && above && samePart(above, line)) {
      cursor.current = [index - 1, above.text.length];
      attempt.replace(index, []);
      attempt.replace(index - 1, [above.text + line.text]);
    } else return;
    event.preventDefault();
  };
  const onPaste = (event: ClipboardEvent, index: number) => {
    const text = event.clipboardData?.getData("text").trim() ?? "";
    if (!text.includes("\n")) return;
    event.preventDefault();
    insert(index, event.target as HTMLInputElement, text);
  };

  const title = blank.name.charAt(0).toUpperCase() + blank.name.slice(1);
  return (
    <fieldset>
      <legend>
        <b>{title}</b> <span>{blank.note}</span>
      </legend>
      <div class="x-txn">
        {lines.map((line, index) => {
          if (line.blank !== blank.name) return null;
          const position = lines.slice(0, index).filter((other) => samePart(other, line)).length;
          const alone = position === 0 && !samePart(lines[index + 1], line);
          const mistake = attempt.mistakes.value.find((m) => m.line === index);
          const ran = schedule?.blank === blank.name && (line.part === "if" || line.part === schedule.branch);
          const empty =
            line.part === "if" ? ["always", "another compare"] : ["do nothing", "another request"];
          return (
            <div key={index} class={`x-line ${ran ? "x-ran" : ""} ${position > 0 ? "x-continued" : ""}`}>
              <label for={inputId(index)}>{position === 0 ? line.part : line.part === "if" && "and"}</label>
              <input
                id={inputId(index)}
                value={line.text}
                placeholder={empty[alone ? 0 : 1]}
                aria-label={`${title}: ${line.part}${position > 0 ? `, line ${position + 1}` : ""}`}
                aria-invalid={mistake !== undefined}
                aria-describedby={mistake && `${inputId(index)}-mistake`}
                autocomplete="off"
                autocapitalize="off"
                autoCorrect="off"
                spellcheck={false}
                onInput={(event) => attempt.replace(index, [straightenQuotes(event.currentTarget.value)])}
                onKeyDown={(event) => onKeyDown(event, index, line)}
                onPaste={(event) => onPaste(event, index)}
              />
              {mistake && <p id={`${inputId(index)}-mistake`}>{mistake.text}</p>}
            </div>
          );
        })}
      </div>
    </fieldset>
  );
}

/** Undoes the smart punctuation of phones and slides, which would silently become part of a key. */
function straightenQuotes(text: string): string {
  return text.replace(/[“”]/g, '"').replace(/[‘’]/g, "'").replaceAll("—", "--");
}

/** A summary of etcdctl's syntax for transactions. */
export function SyntaxHelp() {
  const rows = [
    ['value("k") = "text"', "Compares bytes. It is false if the key does not exist."],
    ['mod("k") = "7"', "The revision of the key’s last change."],
    ['create("k") = "0"', "The revision that created it."],
    ['version("k") > "1"', "The number of puts, from 1 at its creation."],
    ['lease("k") = "1f"', "The ID of its lease."],
    ["put k text", "Writes a key. Add --lease=ID to attach it to a lease."],
    ["get k", "Reads a key, or with --prefix all keys that begin with k."],
    ["del k", "Deletes a key. It also takes --prefix."],
  ];
  return (
    <div class="x-help">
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
        The operators are <code>=</code>, <code>!=</code>, <code>&lt;</code> and <code>&gt;</code>. For a key
        that does not exist, all numbers are 0. The <b>then</b> branch runs if every compare is true.
      </p>
      <p>
        <kbd>Enter</kbd> adds a compare or a request, and <kbd>Ctrl</kbd>+<kbd>Enter</kbd> checks.
      </p>
    </div>
  );
}
