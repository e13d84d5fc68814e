import { useLayoutEffect, useRef } from "preact/hooks";
import type { Table } from "../engine/tables";
import { useResponse } from "./engine";

interface Props {
  text: string;
  onInput: (text: string) => void;
  /** Is called before an input that replaces the whole text. */
  onReplace: () => void;
  /** Gets the table whenever the text is a valid one. */
  onTable: (table: Table) => void;
}

/** Edits the table as text. While the text is malformed, the page keeps the last valid table. */
export function TextEditor({ text, onInput, onReplace, onTable }: Props) {
  const { table, problem } = useResponse({ kind: "solve", text });
  const field = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => field.current?.focus(), []);
  useLayoutEffect(() => table && onTable(table), [table]);
  return (
    <div class="text-editor">
      <textarea
        ref={field}
        aria-label="The table as text"
        aria-invalid={problem !== undefined}
        rows={7}
        spellcheck={false}
        autocapitalize="off"
        value={text}
        onBeforeInput={({ currentTarget: { value, selectionStart, selectionEnd } }) => {
          if ((value.slice(0, selectionStart) + value.slice(selectionEnd)).trim() === "") onReplace();
        }}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      <div>
        <p class="bad" role="status">
          {problem}
        </p>
        <p class="soft">
          Write one line per member, listing the term of each entry. Use <code>@8</code> to mark the leader of
          the latest term, <code>-</code> for an empty log, and <code>*</code> for a log that isn’t shown.
          Replacing all of the text starts a new table.
        </p>
      </div>
    </div>
  );
}
