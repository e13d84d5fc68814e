import { Component } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Note } from "../engine/shell";
import { RevisionPill } from "../shared/figure/signs";
import type { Line, Screen } from "./scrollback";

interface Props {
  screen: Screen;
  label: string;
  /** Receives the input that a note offers, when the user accepts it. */
  onSuggestion: (text: string) => void;
}

/** A terminal's lines. It follows new output, unless the user has scrolled up and entered nothing since. */
export function ScreenView({ screen: { lines, dropped }, label, onSuggestion }: Props) {
  const box = useScrollToEnd<HTMLDivElement>(lines.findLast((line) => line.kind === "echo")?.id);
  const show = (line: Line) => <LineView key={line.id} line={line} onSuggestion={onSuggestion} />;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
    <div class="screen" ref={box} role="log" aria-label={label} tabIndex={0}>
      <div>
        {dropped > 0 && <p class="dropped">Earlier lines not shown: {dropped}</p>}
        {groupTables(lines).map((block) =>
          Array.isArray(block) ? (
            // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
            <div key={block[0]?.id} class="table" tabIndex={0}>
              {block.map(show)}
            </div>
          ) : (
            show(block)
          ),
        )}
      </div>
    </div>
  );
}

/**
 * Returns a ref for a box that scrolls to its end whenever `newest` changes. The box needs a reversed flex direction,
 * which makes offset 0 the end, so that the browser stays there as the content grows.
 */
export function useScrollToEnd<Box extends HTMLElement>(newest: number | undefined) {
  const box = useRef<Box>(null);
  useLayoutEffect(() => box.current?.scrollTo({ top: 0 }), [newest]);
  return box;
}

/** Collects the lines of each table that `-w table` prints, which must scroll sideways together instead of wrapping. */
function groupTables(lines: readonly Line[]): (Line | Line[])[] {
  const blocks: (Line | Line[])[] = [];
  for (const line of lines) {
    const last = blocks.at(-1);
    const isInTable = line.kind === "stdout" && /^[┌│├└]/.test(line.text);
    if (isInTable && Array.isArray(last)) last.push(line);
    else blocks.push(isInTable ? [line] : line);
  }
  return blocks;
}

type LineProps = { line: Line } & Pick<Props, "onSuggestion">;

class LineView extends Component<LineProps> {
  override shouldComponentUpdate({ line }: LineProps): boolean {
    return line !== this.props.line;
  }

  override render({ line: { kind, prompt, text, notes }, onSuggestion }: LineProps) {
    return (
      <div class={`line ${kind} ${notes.some((note) => note.failed) ? "failed" : ""}`}>
        {kind !== "notice" && <span data-prompt={prompt}>{text || <br />}</span>}
        {notes.map((note, i) => (
          <MarginNote key={i} note={note} onSuggestion={onSuggestion} />
        ))}
      </div>
    );
  }
}

/** A note of ours. It can't be selected, so that copied text is etcdctl's alone. */
function MarginNote({ note, onSuggestion }: { note: Note } & Pick<Props, "onSuggestion">) {
  const { text = "", revision, suggestion } = note;
  return (
    <small class={text.length > 50 || suggestion ? "note long" : "note"}>
      {text}
      {revision !== undefined && (
        <>
          {" "}
          revision <RevisionPill revision={revision} />
        </>
      )}
      {suggestion && (
        <button type="button" title="Type this into the terminal" onClick={() => onSuggestion(suggestion)}>
          {suggestion.trimEnd()}
        </button>
      )}
    </small>
  );
}
