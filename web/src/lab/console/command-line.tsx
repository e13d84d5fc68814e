import type { RefObject } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Completion } from "../../engine/types";
import type { Player } from "../../shared/playback/player";

/** The text, command history and callbacks of the console's input line. */
interface CommandLineProps {
  player: Player;
  input: RefObject<HTMLInputElement | null>;
  text: string;
  label: string;
  /** The name of the member that receives the command. */
  to: string;
  placeholder: string;
  onText: (text: string) => void;
  /** Receives the text of the line, or several lines that were pasted. */
  onSend: (text: string) => void;
  onFocus: () => void;
  /** Earlier commands, oldest first. */
  history: readonly string[];
}

/** An input line for etcdctl's commands, with completion and history. */
export function CommandLine({
  player,
  input,
  text,
  label,
  to,
  placeholder,
  onText,
  onSend,
  onFocus,
  history,
}: CommandLineProps) {
  const { choices, active, complete, close, move } = useCompletions(player);
  const recall = useCommandHistory(history, onText);
  const accept = (choice: Completion) => {
    onText(choice.text);
    complete(choice.text);
    input.current?.focus();
  };
  const send = (typed: string) => {
    close();
    recall.reset();
    onSend(typed);
  };
  // An input would join the lines, so they are sent at once, as a terminal does.
  const onPaste = (event: ClipboardEvent & { currentTarget: HTMLInputElement }) => {
    const pasted = event.clipboardData?.getData("text/plain") ?? "";
    if (!pasted.trim().includes("\n")) return;
    event.preventDefault();
    const { selectionStart, selectionEnd } = event.currentTarget;
    send(text.slice(0, selectionStart ?? 0) + pasted + text.slice(selectionEnd ?? 0));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const chosen = choices[active];
    if (event.key === "Escape") {
      close(); // also discards completions that are still in flight
      if (choices.length === 0) return;
    } else if (event.key === "Tab" && !event.shiftKey && choices.length > 0) {
      accept(chosen ?? (choices[0] as Completion));
    } else if (event.key === "Enter" && chosen) accept(chosen);
    else if (event.key === "ArrowDown" && choices.length > 0) move(1);
    else if (event.key === "ArrowUp" && choices.length > 0 && active >= 0) move(-1);
    else if (event.key === "ArrowUp" || event.key === "ArrowDown") {
      close();
      recall.step(event.key === "ArrowUp" ? 1 : -1);
    } else return;
    event.preventDefault();
  };
  return (
    <form
      class="line"
      onSubmit={(event) => {
        event.preventDefault();
        send(text);
      }}
    >
      <span class="to">to {to}</span>
      <div class="combo">
        <CompletionList choices={choices} active={active} onPick={accept} />
        <input
          ref={input}
          id="command"
          type="text"
          role="combobox"
          aria-label={label}
          aria-autocomplete="list"
          aria-expanded={choices.length > 0}
          aria-controls="completions"
          aria-activedescendant={active >= 0 ? `completion-${active}` : undefined}
          value={text}
          placeholder={placeholder}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onInput={(event) => {
            onText(event.currentTarget.value);
            complete(event.currentTarget.value);
          }}
          onFocus={onFocus}
          onPaste={onPaste}
          onBlur={close}
          onKeyDown={onKeyDown}
        />
      </div>
      <button type="submit" hidden={text === ""}>
        Send
      </button>
    </form>
  );
}

/** The command completions to list. `active` is the highlighted index, or -1 if there is none. */
interface CompletionListProps {
  choices: readonly Completion[];
  active: number;
  onPick: (choice: Completion) => void;
}

/** The dropdown of completions for the command being typed. */
function CompletionList({ choices, active, onPick }: CompletionListProps) {
  return (
    // The focus stays in the text input, which points to the active option with aria-activedescendant.
    <div id="completions" role="listbox" aria-label="Suggestions" tabIndex={-1} hidden={choices.length === 0}>
      {choices.map((choice, i) => (
        <div
          key={choice.text}
          id={`completion-${i}`}
          role="option"
          tabIndex={-1}
          aria-selected={i === active}
          ref={(element) => {
            if (i === active) element?.scrollIntoView({ block: "nearest" });
          }}
          onPointerDown={(event) => {
            event.preventDefault();
            onPick(choice);
          }}
        >
          <b>{choice.word}</b> <span>{choice.hint}</span>
        </div>
      ))}
    </div>
  );
}

/**
 * Manages the autocompletion of console commands: the suggestions, which come from the simulator, and the
 * highlighted index. Responses for outdated input are ignored.
 */
function useCompletions(player: Player) {
  const [choices, setChoices] = useState<readonly Completion[]>([]);
  const [active, setActive] = useState(-1);
  const latestRequest = useRef(0);
  const show = (list: readonly Completion[]) => {
    setChoices(list);
    setActive(-1);
  };
  const complete = async (text: string) => {
    const request = ++latestRequest.current;
    if (text.trim() === "") {
      show([]);
      return;
    }
    const { frame } = await player.request({ kind: "complete", text });
    if (request === latestRequest.current) show(frame?.completions ?? []);
  };
  return {
    choices,
    active,
    complete: (text: string) => void complete(text),
    close: () => {
      latestRequest.current++;
      show([]);
    },
    /** Moves the highlight in the completion list by the given offset. Moving past either end clears it. */
    move: (by: number) => {
      const places = choices.length + 1;
      setActive(((active + 1 + by + places) % places) - 1);
    },
  };
}

/**
 * Implements shell-style command history. The returned step(1) passes the next older command to `setInput`,
 * and step(-1) passes the next newer command.
 */
function useCommandHistory(history: readonly string[], setInput: (text: string) => void) {
  const back = useRef(0);
  return {
    reset: () => {
      back.current = 0;
    },
    step: (by: 1 | -1) => {
      back.current = Math.min(history.length, Math.max(0, back.current + by));
      setInput(history[history.length - back.current] ?? "");
    },
  };
}
