import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { classes } from "../shared/figure/logs";
import { Marked } from "../shared/prose";
import type { Mark } from "./answers";
import type { Blank } from "./sheet";

/** The sign and the name of each verdict. */
const marks: Record<Mark, [string, string]> = {
  same: ["M4 12l5 5L19 6", "the paper’s rule"],
  refuted: ["M5 5l13 13M18 5 5 18", "refuted"],
  unrefuted: ["M3 9q4-5 8.5 0t8.5 0M3 16q4-5 8.5 0t8.5 0", "different, but not refuted"],
};

export function MarkSign({ mark }: { mark: Mark }) {
  return (
    <svg class={`w-mark ${mark}`} viewBox="0 0 23 23" role="img" aria-label={marks[mark][1]}>
      <path d={marks[mark][0]} />
    </svg>
  );
}

export const fieldId = (blank: Blank) => `rule-${blank.name}`;

interface BlankLineProps {
  blank: Blank;
  text: string;
  problem?: string;
  mark?: Mark | undefined;
  /** Whether to explain the blank, and list its variables. */
  isOpen: boolean;
  onText: (text: string) => void;
  onFocus?: () => void;
  children?: ComponentChildren;
}

/** A sentence with its blank. Tab completes the variable that is being typed, and Enter submits the form. */
export function BlankLine({ blank, text, problem, mark, isOpen, onText, onFocus, children }: BlankLineProps) {
  const field = useRef<HTMLTextAreaElement>(null);
  // The field grows with its text. Only recent browsers have field-sizing.
  useLayoutEffect(() => {
    const area = field.current as HTMLTextAreaElement;
    const resize = () => {
      area.style.height = "0";
      area.style.height = `${area.scrollHeight + area.offsetHeight - area.clientHeight}px`;
    };
    resize();
    addEventListener("resize", resize);
    return () => removeEventListener("resize", resize);
  });

  // A blank that opens, or gets an error, must not grow behind the buttons.
  const line = useRef<HTMLLIElement>(null);
  useLayoutEffect(() => {
    const hasFocus = document.activeElement === field.current;
    if (isOpen && hasFocus) line.current?.scrollIntoView({ block: "nearest" });
  }, [isOpen, problem]);

  const id = fieldId(blank);
  const names = blank.variables.map((v) => v.name);

  /** Returns the unfinished name before the cursor, and the variables that begin with it. */
  const completions = (): [string, string[]] => {
    const typed = /[A-Za-z][\w.]*$/.exec(text.slice(0, field.current?.selectionStart))?.[0] ?? "";
    const found = names.filter((name) => name.toLowerCase().startsWith(typed.toLowerCase()));
    return typed === "" || found.length === 0 || names.includes(typed) ? ["", []] : [typed, found];
  };
  const insert = (name: string) => {
    const area = field.current;
    if (!area) return;
    area.setRangeText(name, area.selectionStart - completions()[0].length, area.selectionEnd, "end");
    area.focus();
    onText(area.value);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const [first] = completions()[1];
    if (event.key === "Enter" && !event.isComposing) field.current?.form?.requestSubmit();
    else if (event.key === "Tab" && !event.shiftKey && first) insert(first);
    else return;
    event.preventDefault();
  };

  const [next] = completions()[1];
  return (
    <li ref={line} class={classes("w-line", mark, isOpen && "open")}>
      <i>{blank.number}</i>
      <label for={id}>{blank.text}</label>
      <textarea
        id={id}
        ref={field}
        rows={1}
        value={text}
        placeholder={blank.result === "a number" ? "an index" : blank.result}
        aria-invalid={Boolean(problem)}
        aria-describedby={`${id}-problem ${id}-about`}
        enterkeyhint="go"
        autocomplete="off"
        autocapitalize="off"
        autoCorrect="off"
        spellcheck={false}
        onInput={(event) => onText(event.currentTarget.value)}
        onKeyDown={onKeyDown}
        onFocus={onFocus}
      />
      {mark && <MarkSign mark={mark} />}
      <p id={`${id}-about`} class="w-given" hidden={!isOpen}>
        <Marked text={blank.about} />
      </p>
      {isOpen && (
        <p class="w-variables">
          Use
          {names.map((name) => (
            <button key={name} type="button" tabIndex={-1} onClick={() => insert(name)}>
              {name}
              {name === next && <kbd>Tab</kbd>}
            </button>
          ))}
        </p>
      )}
      <p id={`${id}-problem`} class="w-problem" role="status">
        {problem}
      </p>
      {children}
    </li>
  );
}
