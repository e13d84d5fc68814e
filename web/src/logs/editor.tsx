// The page's main view: a table to edit, and its answers.
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { type Cell, maxEntries, maxMembers, minMembers } from "../engine/logtable";
import type { Future, Table } from "../engine/tables";
import { primaryAction } from "../lessons/frame";
import { useShortcuts } from "../lessons/shortcuts";
import type { TableDrawing } from "../shared/figure/log-table-layout";
import { SaveLogTable } from "../shared/figure/save-log-table";
import { SavedWork } from "../shared/saved-work";
import { type Address, address, go } from "./address";
import { AboutSelection, AnswerList } from "./answers";
import { captionOf, drawAnswers, withRings } from "./drawings";
import { send, useResponse } from "./engine";
import { type Editing, Grid, nameColumn, nearestCell } from "./grid";
import { Layout } from "./layout";
import { openInLab, type RunChoice, RunView } from "./run";
import { keepTable, lastTable, saveTable, saveText, tableShelf, textShelf } from "./saved";
import { examples, figure7, formatLink, formatText, parseLink, textOfLink, withMembers } from "./table";
import { TextEditor } from "./text-editor";
import { Tools } from "./tools";

/** Shows the table in the address, or one of its runs. The selection is kept while a run is watched. */
export function TablePage() {
  const { t, step = "1" } = address.value;
  // An address without a table leads to the visitor's own, except that a link to a run means Figure 7.
  const own = useMemo(() => (t || address.value.run ? undefined : lastTable()), [address.value]);
  const link = t || own || figure7;
  useLayoutEffect(() => {
    if (own) go({ t: own }, "minor");
  }, [own]);
  const table = parseLink(link);
  const choice = runChoiceOf(address.value);
  const [selection, setSelection] = useState<Cell>();
  /** The links before each edit, the latest last. */
  const [earlier, setEarlier] = useState<string[]>([]);

  if (table && choice) {
    return (
      <RunView
        table={table}
        choice={choice}
        stepIndex={Number.parseInt(step, 10) - 1 || 0}
        onMove={(stepIndex) => go({ ...address.value, step: String(stepIndex + 1) }, "minor")}
        onClose={() => go({ t })}
      />
    );
  }

  const changeTo: ChangeTo = (newLink, undoTo = link) => {
    if (newLink === link) return;

    // An edit of the text has one entry, or none while the text is back at the table from which it began.
    const otherEdits = earlier.at(-1) === undoTo ? earlier.slice(0, -1) : earlier;
    setEarlier(newLink === undoTo ? otherEdits : [...otherEdits, undoTo]);
    saveTable(link, newLink);
    go({ t: newLink }, "minor");
  };
  const update: Editing["update"] = (cell, changed) => {
    setSelection(cell);
    if (changed) changeTo(formatLink(changed));
  };
  const undo = () => {
    setEarlier(earlier.slice(0, -1));
    saveTable(link, earlier.at(-1) ?? link);
    go({ t: earlier.at(-1) }, "minor");
  };
  const editing = table && { table, selection: selection && nearestCell(table, selection), update };
  return (
    <Editor link={link} editing={editing} changeTo={changeTo} undo={earlier.length > 0 ? undo : undefined} />
  );
}

function runChoiceOf({ run, entry }: Address): RunChoice | undefined {
  if (run === "history") return { kind: "history" };
  if (!run || !/^\d$/.test(run)) return undefined;

  const future = { kind: "future", member: Number(run) - 1 } as const;
  const [, member, index] = /^(\d)\.(\d\d?)$/.exec(entry ?? "") ?? [];
  return member ? { ...future, entry: { member: Number(member) - 1, column: Number(index) - 1 } } : future;
}

function goToRun(choice: RunChoice): void {
  const { t } = address.value;
  if (choice.kind === "history") {
    go({ t, run: "history" });
  } else {
    const { member, entry } = choice;
    go({ t, run: String(member + 1), entry: entry && `${entry.member + 1}.${entry.column + 1}` });
  }
}

/** Shows another table. Undo then returns to `undoTo`, by default the table before. */
type ChangeTo = (link: string, undoTo?: string) => void;

interface EditorProps {
  link: string;
  /** It is undefined if the link is malformed. The visitor can then correct it as text. */
  editing: Editing | undefined;
  changeTo: ChangeTo;
  undo: (() => void) | undefined;
}

function Editor({ link, editing, changeTo, undo }: EditorProps) {
  const text = editing ? formatText(editing.table) : textOfLink(link);
  const { answers, problem, isPending } = useResponse({ kind: "solve", text });
  const [draft, setDraft] = useDraft(link, changeTo);
  const [labProblem, setLabProblem] = useState<string>();
  useLayoutEffect(() => setLabProblem(undefined), [link]);
  useShortcuts({});

  // The answers that are shown may still be those of the previous table.
  const watch = (choice: RunChoice) => {
    if (!isPending) goToRun(choice);
  };

  const switchTo = (other: string) => {
    if (other === link) return;
    keepTable();
    changeTo(other);
  };

  const playOn = async () => {
    const { run, problem } = await send({ kind: "history", text });
    setLabProblem(problem);
    if (run) openInLab(run);
  };
  const actions = answers && !answers.reason ? [primaryAction("Continue in the lab", playOn)] : [];

  const drawing = editing && drawAnswers(editing.table, answers);
  const isText = draft !== undefined || !editing;
  const bar = editing && drawing && (
    <>
      <ExampleMenu link={link} editing={editing} />
      <MemberMenu editing={editing} />
      <UndoButton undo={undo} />
      <button type="button" class="link" onClick={() => setDraft(isText ? undefined : text)}>
        {isText ? "Close editor" : "Edit as text"}
      </button>
      <SaveLogTable
        drawing={{ ...drawing, caption: answers && captionOf(answers) }}
        hasAnswers={answers !== undefined}
        buttonClass="link"
      />
    </>
  );
  const below = isText ? (
    <TextEditor
      text={draft ?? text}
      onReplace={keepTable}
      onInput={setDraft}
      onTable={(table) => setDraft(draft ?? text, table)}
    />
  ) : (
    <AboutSelection future={answers?.future} selection={editing.selection} watch={watch} />
  );

  return (
    <Layout
      {...{ actions, bar, below }}
      drawing={drawing && (isText ? drawing : forEditing(drawing, editing, answers?.future))}
      overlay={
        isText ? undefined : (layout) => <Grid editing={editing} layout={layout} future={answers?.future} />
      }
      tools={!isText && <Tools editing={editing} />}
      isBusy={isPending}
    >
      <h1 class="visually-hidden">Analyze Raft logs</h1>
      {answers && <AnswerList answers={answers} watch={watch} />}
      {!answers && !problem && <p class="soft">The answers will appear once the engine has loaded.</p>}
      {(problem ?? labProblem) && (
        <p class="bad" role="alert">
          {problem ?? labProblem}
        </p>
      )}
      <SavedWork
        title="Saved tables"
        shelf={tableShelf()}
        versions={tableShelf().watch()}
        shown={link}
        describe={(version) => textOfLink(version.text).replaceAll("\n", " | ")}
        onOpen={(version) => switchTo(version.text)}
      >
        <button type="button" onClick={() => switchTo(examples["Empty logs"] as string)}>
          Start a new table
        </button>
      </SavedWork>
    </Layout>
  );
}

/**
 * Returns the text that the visitor is editing, or undefined, and a function that sets it. Given the text's table, that
 * function also puts the table into the address. Any other change of `link` ends the editing, and pasting begins it.
 *
 * Undo takes back the whole editing, because the engine may skip some of the texts in between.
 */
function useDraft(link: string, changeTo: ChangeTo) {
  const [draft, setDraft] = useState<{ text: string | undefined; link: string; firstLink: string }>();
  const set = (text: string | undefined, table?: Table) => {
    const newLink = table ? formatLink(table) : link;
    const isEditing = draft?.link === link && draft.text !== undefined;
    const firstLink = isEditing ? draft.firstLink : link;
    setDraft({ text, link: newLink, firstLink });
    saveText(link, isEditing ? draft.text : undefined, newLink, text);
    changeTo(newLink, firstLink);
  };

  useLayoutEffect(() => {
    const text = textShelf(link).text || undefined;
    setDraft((old) => (old?.link === link ? old : { text, link, firstLink: link }));
  }, [link]);
  useLayoutEffect(() => {
    const onPaste = (event: ClipboardEvent) => {
      if ((event.target as Element).closest?.("textarea, dialog")) return;
      event.preventDefault();
      keepTable();
      set(event.clipboardData?.getData("text"));
    };
    addEventListener("paste", onPaste);
    return () => removeEventListener("paste", onPaste);
  }, [link, draft]);
  return [draft?.link === link ? draft.text : undefined, set] as const;
}

/** Adds a column in which to append, and marks the entries that the selection's explanation is about. */
function forEditing(drawing: TableDrawing, { selection }: Editing, future: Future | undefined): TableDrawing {
  const minColumns = 6;
  const widened = { ...drawing, columns: Math.min(maxEntries, Math.max(minColumns, drawing.columns + 1)) };
  const prospects = selection && future?.members[selection.member];
  if (!prospects) return widened;

  if (selection.column === nameColumn) return withRings(widened, prospects.refusing, "wrong");
  return withRings(widened, prospects.entries[selection.column]?.copies ?? [], "picked");
}

function UndoButton({ undo }: { undo: (() => void) | undefined }) {
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const isUndo = (event.ctrlKey || event.metaKey) && event.key === "z";
      if (isUndo && !(event.target as Element).closest?.("textarea, dialog")) undo?.();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [undo]);
  return (
    <button type="button" class="link" aria-disabled={!undo} onClick={undo}>
      Undo
    </button>
  );
}

function ExampleMenu({ link, editing }: { link: string; editing: Editing }) {
  const isExample = Object.values(examples).includes(link);
  const choose = (example: string) => editing.update(undefined, parseLink(example));
  return (
    <select aria-label="Start from" value={link} onChange={(event) => choose(event.currentTarget.value)}>
      {!isExample && <option value={link}>Your table</option>}
      {Object.entries(examples).map(([title, example]) => (
        <option key={title} value={example}>
          {title}
        </option>
      ))}
    </select>
  );
}

function MemberMenu({ editing: { table, update } }: { editing: Editing }) {
  const counts = Array.from({ length: maxMembers - minMembers + 1 }, (_, i) => minMembers + i);
  return (
    <select
      class="link end"
      aria-label="Members"
      value={table.rows.length}
      onChange={(event) => update(undefined, withMembers(table, Number(event.currentTarget.value)))}
    >
      {counts.map((count) => (
        <option key={count} value={count}>
          {count} members
        </option>
      ))}
    </select>
  );
}
