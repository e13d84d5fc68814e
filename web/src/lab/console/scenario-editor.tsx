import { useEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { draft } from "../state/draft";
import { currentExample } from "../state/examples";
import { formatPosition } from "../state/open-scenario";
import { useTextFrame } from "../ui/frame-hooks";

/** The props of ScenarioEditor. `player` controls the simulation whose scenario is edited. */
interface ScenarioEditorProps {
  player: Player;
}

/** An editor for the run's scenario, which includes the user's actions. Errors are shown inline. */
export function ScenarioEditor({ player }: ScenarioEditorProps) {
  const { scenario: text = "" } = useTextFrame(player, "scenario");
  const area = useRef<HTMLTextAreaElement>(null);
  const edited = draft.value;
  const problem = edited?.problem ?? null;
  const submit = async (send: (text: string) => Promise<Problem | undefined>) => {
    const rejection = await send(edited?.text ?? text);
    if (!rejection && edited) currentExample.value = "";
    // If the user kept typing while the simulator processed the submitted text, leave the newer text alone.
    if (draft.peek()?.text !== edited?.text) return;
    if (!rejection) {
      draft.value = null;
      return;
    }
    draft.value = { text: edited?.text ?? text, problem: rejection };
    if (area.current) moveCursorTo(area.current, rejection);
  };
  const run = async (text: string) => {
    const rejection = await player.open(text);
    if (!rejection) player.play();
    return rejection;
  };
  const apply = () => void submit((t) => player.edit(t));
  return (
    <div class="scenario">
      <Editor
        area={area}
        text={edited?.text ?? text}
        problem={problem}
        onText={(changed) => {
          draft.value = changed === text ? null : { text: changed, problem: null };
        }}
        onApply={apply}
      />
      <div class="scenario-foot">
        <button
          type="button"
          class="primary"
          disabled={!edited}
          title="Apply the changes and stay at this moment (Ctrl Enter)"
          onClick={apply}
        >
          Apply
        </button>
        <button type="button" onClick={() => void submit(run)}>
          Run from the start
        </button>
        <button
          type="button"
          disabled={!edited}
          onClick={() => {
            draft.value = null;
          }}
        >
          Undo changes
        </button>
        {problem && problem.line < 1 && (
          <p class="problem" role="alert">
            {problem.text}
          </p>
        )}
        {edited && !problem && <p class="hint">Not yet applied.</p>}
      </div>
    </div>
  );
}

/** The scenario text, its error if any, and the callbacks for typing (onText) and Ctrl+Enter (onApply). */
interface EditorProps {
  area: { current: HTMLTextAreaElement | null };
  text: string;
  problem: Problem | null;
  onText: (text: string) => void;
  onApply: () => void;
}

/** A plain text field with line numbers beside it. */
export function Editor({ area, text, problem, onText, onApply }: EditorProps) {
  const gutter = useRef<HTMLDivElement>(null);
  const [scroll, setScroll] = useState({ top: 0, left: 0 });
  const error = problem && problem.line > 0 ? problem : null;
  useEffect(() => {
    if (gutter.current) gutter.current.scrollTop = scroll.top;
  }, [scroll.top]);
  return (
    <div class="editor">
      <div class="gutter" ref={gutter} aria-hidden="true">
        <LineNumbers count={text.split("\n").length} errorLine={error?.line ?? 0} />
      </div>
      <div class="text">
        <textarea
          ref={area}
          aria-label="Scenario"
          aria-invalid={error !== null}
          aria-errormessage={error ? "scenario-problem" : undefined}
          wrap="off"
          spellcheck={false}
          autocapitalize="off"
          value={text}
          onInput={(event) => onText(event.currentTarget.value)}
          onScroll={(event) =>
            setScroll({ top: event.currentTarget.scrollTop, left: event.currentTarget.scrollLeft })
          }
          onKeyDown={(event) => {
            if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
            event.preventDefault();
            onApply();
          }}
        />
        {error && <InlineError problem={error} scroll={scroll} />}
      </div>
    </div>
  );
}

/** Caps the line numbers rendered, so that a huge scenario does not freeze the tab. */
const maxLineNumbers = 10_000;

/** The editor's line numbers from 1 to `count`, with errorLine highlighted (0 for none). */
function LineNumbers({ count, errorLine }: { count: number; errorLine: number }) {
  return (
    <>
      {Array.from({ length: Math.min(count, maxLineNumbers) }, (_, i) => i + 1).map((n) => (
        <div key={n} class={n === errorLine ? "wrong" : undefined}>
          {n}
        </div>
      ))}
    </>
  );
}

/** The editor's line height in pixels. It must match the style sheet. */
const lineHeight = 20;

/** The editor's padding in pixels. It must match the style sheet. */
const padding = 10;

/**
 * Overlays the error `problem` on the scenario editor, just below the offending line. `scroll` is the
 * editor's scroll offset in pixels.
 */
function InlineError({ problem, scroll }: { problem: Problem; scroll: { top: number; left: number } }) {
  const top = padding + problem.line * lineHeight - scroll.top;
  const column = Math.min(60, Math.max(0, problem.column - 1));
  return (
    <div
      class="inline-error"
      style={{ top: `${top}px`, left: `calc(${padding - scroll.left}px + ${column}ch)` }}
    >
      <p id="scenario-problem" class="problem" role="alert">
        <b>{formatPosition(problem)}</b>
        {problem.text}
      </p>
    </div>
  );
}

/** Moves the cursor of the scenario editor's text area to the line and column of an error. */
export function moveCursorTo(area: HTMLTextAreaElement, { line, column }: Problem): void {
  if (line < 1) return;
  const before = area.value.split("\n").slice(0, line - 1);
  const start = before.reduce((sum, l) => sum + l.length + 1, 0) + Math.max(0, column - 1);
  area.focus();
  area.setSelectionRange(start, start);
  area.scrollTop = Math.max(0, (line - 4) * lineHeight);
}
