import { useEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { unopened } from "../state/draft";
import { chosen } from "../state/examples";
import { place } from "../state/open-scenario";
import { usePaced } from "../ui/frame-hooks";

export interface ScenarioProps {
  player: Player;
}

/** An editor for the run's scenario, which includes the user's actions. Errors are shown inline. */
export function ScenarioView({ player }: ScenarioProps) {
  const { scenario: text = "" } = usePaced(player, "scenario");
  const area = useRef<HTMLTextAreaElement>(null);
  const edited = unopened.value;
  const problem = edited?.problem ?? null;
  const submit = async (how: (text: string) => Promise<Problem | undefined>) => {
    const refused = await how(edited?.text ?? text);
    if (!refused && edited) chosen.value = "";
    // Keep what the user has typed while the engine was busy.
    if (unopened.peek()?.text !== edited?.text) return;
    if (!refused) {
      unopened.value = null;
      return;
    }
    unopened.value = { text: edited?.text ?? text, problem: refused };
    if (area.current) goTo(area.current, refused);
  };
  const run = async (text: string) => {
    const refused = await player.open(text);
    if (!refused) player.play();
    return refused;
  };
  const apply = () => void submit((t) => player.edit(t));
  return (
    <div class="scenario">
      <Editor
        area={area}
        text={edited?.text ?? text}
        problem={problem}
        onText={(changed) => {
          unopened.value = changed === text ? null : { text: changed, problem: null };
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
            unopened.value = null;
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

interface EditorProps {
  area: { current: HTMLTextAreaElement | null };
  text: string;
  problem: Problem | null;
  onText: (text: string) => void;
  onApply: () => void;
}

/** A plain text field with line numbers beside it. */
function Editor({ area, text, problem, onText, onApply }: EditorProps) {
  const gutter = useRef<HTMLDivElement>(null);
  const [scroll, setScroll] = useState({ top: 0, left: 0 });
  const wrong = problem && problem.line > 0 ? problem : null;
  useEffect(() => {
    if (gutter.current) gutter.current.scrollTop = scroll.top;
  }, [scroll.top]);
  return (
    <div class="editor">
      <div class="gutter" ref={gutter} aria-hidden="true">
        <Numbers count={text.split("\n").length} wrong={wrong?.line ?? 0} />
      </div>
      <div class="text">
        <textarea
          ref={area}
          aria-label="Scenario"
          aria-invalid={wrong !== null}
          aria-errormessage={wrong ? "scenario-problem" : undefined}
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
        {wrong && <WrongPlace problem={wrong} scroll={scroll} />}
      </div>
    </div>
  );
}

/** Caps the line numbers rendered, so that a huge scenario does not freeze the tab. */
const mostNumbers = 10_000;

function Numbers({ count, wrong }: { count: number; wrong: number }) {
  return (
    <>
      {Array.from({ length: Math.min(count, mostNumbers) }, (_, i) => i + 1).map((n) => (
        <div key={n} class={n === wrong ? "wrong" : undefined}>
          {n}
        </div>
      ))}
    </>
  );
}

/** The line height and padding in the style sheet, in pixels. */
const lineHeight = 20;
const padding = 10;

/** Shows an error below its position in the text. */
function WrongPlace({ problem, scroll }: { problem: Problem; scroll: { top: number; left: number } }) {
  const top = padding + problem.line * lineHeight - scroll.top;
  const column = Math.min(60, Math.max(0, problem.column - 1));
  return (
    <div
      class="wrong-place"
      style={{ top: `${top}px`, left: `calc(${padding - scroll.left}px + ${column}ch)` }}
    >
      <p id="scenario-problem" class="problem" role="alert">
        <b>{place(problem)}</b>
        {problem.text}
      </p>
    </div>
  );
}

/** Moves the cursor to an error. */
function goTo(area: HTMLTextAreaElement, { line, column }: Problem): void {
  if (line < 1) return;
  const before = area.value.split("\n").slice(0, line - 1);
  const start = before.reduce((sum, l) => sum + l.length + 1, 0) + Math.max(0, column - 1);
  area.focus();
  area.setSelectionRange(start, start);
  area.scrollTop = Math.max(0, (line - 4) * lineHeight);
}
