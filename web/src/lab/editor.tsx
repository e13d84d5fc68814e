import { useEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../engine/types";
import { formatPosition, type Player, useFrame } from "../shared/player";
import { docsUrl } from "../shared/site";
import { formatTime } from "../shared/time";
import { IconButton } from "./controls";
import { chooseFile } from "./open";
import { discardDraft } from "./saved-visit";
import { saveText } from "./share";
import { draft, view } from "./state";
import { isShown } from "./url-params";

/** The whole visit as text. */
export function ScenarioEditor({ player }: { player: Player }) {
  const scenario = useFrame(player, "scenario");
  const { seed } = useFrame(player, "setup");
  const area = useRef<HTMLTextAreaElement>(null);
  const { text = scenario, problem = null } = draft.value ?? {};
  const edit = (changed: string) => {
    draft.value = changed === scenario ? null : { text: changed, problem: null };
  };

  const run = async () => {
    const { problem } = await player.open({ kind: "edit", text });
    if (draft.value && draft.value.text !== text) return; // the visitor has typed on
    draft.value = problem ? { text, problem } : null;
    if (problem && area.current) moveCursorTo(area.current, problem);
    if (!problem && isShown("Cluster")) view.value = "Cluster";
  };

  return (
    <div class="scenario">
      <Editor area={area} text={text} problem={problem} onText={edit} onApply={run} />
      <div class="pane">
        {draft.value ? (
          <p>You haven’t run this text yet, so it isn’t the run that the other views show and links share.</p>
        ) : (
          <p>
            This text describes your whole run. It produces the same result here, from a link, and with{" "}
            <code>castaway run</code>.
          </p>
        )}
        <p class="soft">
          The run’s hash at {formatTime(useFrame(player, "time"))} is <code>{useFrame(player, "hash")}</code>.
        </p>
        {problem?.line === 0 && (
          <p class="problem" role="alert">
            {problem.text}
          </p>
        )}
        <IconButton icon="play" label="Run this text" isPrimary onClick={run} />
        {draft.value ? (
          <button type="button" class="button" onClick={discardDraft}>
            Discard your changes
          </button>
        ) : (
          <button
            type="button"
            class="button"
            onClick={() => player.request({ kind: "setSeed", text: String(BigInt(seed) + 1n) })}
          >
            Another seed
          </button>
        )}
        <button type="button" class="button" onClick={() => chooseFile(player)}>
          Open a file
        </button>
        <button type="button" class="button" onClick={() => saveText(player, "scenario")}>
          Save as a file
        </button>
        {docsUrl() && <a href={docsUrl("reference/scenario")}>The scenario language</a>}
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
