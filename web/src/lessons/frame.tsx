// The page that all lessons share: the story with its buttons, the figure below its key sentence, and the strip.
import type { ComponentChildren, RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Icon, type IconName } from "../shared/figure/targets";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { presenter } from "../shared/theme";
import { useShortcuts } from "./shortcuts";

/** A button below the story. */
export interface Action {
  label: string;
  icon?: IconName;
  /** It is undefined while the button is disabled. */
  press: (() => void) | undefined;
  isPrimary?: boolean;
  /** Whether the key for "next" presses it. */
  isNext?: boolean;
}

export const primaryAction = (label: string, press: Action["press"]): Action => ({
  label,
  press,
  isPrimary: true,
  isNext: true,
});

/** Returns the button that takes back the last move, or the `count` moves that a hint has named. */
export const undoAction = (undo: ((count: number) => void) | undefined, count = 0): Action => ({
  label: count > 1 ? `Undo ${count}` : "Undo",
  icon: "undo",
  press: undo && (() => undo(Math.max(1, count))),
  isPrimary: count > 0,
});

export const hintAction = (press: Action["press"], hasAsked: boolean): Action => ({
  label: hasAsked ? "Next hint" : "Hint",
  icon: "hint",
  press,
});

interface FrameProps {
  /** Where the learner is in the course. */
  position: string;
  title: string;
  /** The lesson's tools in the header. */
  controls?: ComponentChildren;
  /** The story below the title. */
  children: ComponentChildren;
  actions: Action[];
  /** What the arrow keys and a slide remote do. The default for `next` is the action that has `isNext`. */
  next?: (() => void) | undefined;
  back?: (() => void) | undefined;
  /** The sentence above the figure, and its class: "good", "bad", "open", "decision" or "". */
  keySentence: [sentence: ComponentChildren, tone: string];
  figure: ComponentChildren;
  stageClass?: string;
  strip?: ComponentChildren;
  /** Where the learner should look whenever one of `changes` changes: the story's start, its end, or a choice. */
  attention: "start" | "end" | "choice";
  changes: unknown[];
}

export function Frame(props: FrameProps) {
  const { actions, back, next = actions.find((action) => action.isNext)?.press } = props;
  const story = useRef<HTMLDivElement>(null);
  useShortcuts({ next: presenter.value ? () => showRest(story.current) || next?.() : next, back });
  useAttention(story, props);

  const [sentence, tone] = props.keySentence;
  return (
    <>
      <SiteHeader current="Learn">
        {props.position}
        {props.controls}
      </SiteHeader>
      <div class="invent">
        <main>
          <div class="story" ref={story} onClickCapture={dropStrayClick}>
            {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it can scroll. */}
            <section class="story-text" aria-label="The lesson" aria-live="polite" tabIndex={0}>
              <h1>{props.title}</h1>
              {props.children}
            </section>
            <Buttons actions={actions} />
          </div>
          <section class={`story-stage ${props.stageClass ?? ""}`} aria-label="The run">
            <p class={`story-key ${tone}`} role="status">
              {sentence}
            </p>
            {props.figure}
          </section>
        </main>
        {props.strip}
      </div>
      <SiteFooter />
    </>
  );
}

/** The label of the button on which the latest series of quick clicks began. */
let firstClicked: string | undefined;

/** Drops the second half of a double click if the first half has put a different button under the pointer. */
export function dropStrayClick(event: MouseEvent): void {
  const label = (event.target as Element).closest("button, a")?.textContent;
  if (event.detail <= 1) firstClicked = label;
  else if (label !== firstClicked) {
    event.stopPropagation();
    event.preventDefault();
  }
}

/** Keyed by position, a button keeps the focus when its label changes. */
export function Buttons({ actions }: { actions: Action[] }) {
  return (
    <div class="story-buttons">
      {actions.map(({ label, icon, press, isPrimary }, i) => (
        <button
          key={i}
          type="button"
          class={isPrimary ? "primary-button" : "story-button"}
          aria-disabled={!press}
          onClick={press}
        >
          {icon && <Icon name={icon} />}
          {label}
        </button>
      ))}
    </div>
  );
}

/** Scrolls to the text that does not fit the screen, which an audience can't do. Reports whether there was any. */
function showRest(story: HTMLElement | null): boolean {
  const box = story?.querySelector(".story-text");
  const padding = 8;
  if (!box || box.scrollHeight - box.scrollTop - box.clientHeight <= padding) return false;

  // The overlap repeats a line that the edge has cut.
  box.scrollBy(0, box.clientHeight * 0.7);
  return true;
}

/** Scrolls the newest text into view, and keeps the focus where the next key press is needed. */
function useAttention(story: RefObject<HTMLElement | null>, { attention, changes }: FrameProps): void {
  const isFirst = useRef(true);
  useLayoutEffect(() => {
    const find = (selector: string) => story.current?.querySelector<HTMLElement>(selector);
    const box = find(".story-text");
    const newest = presenter.value ? find(".story-steps .current")?.offsetTop : undefined;
    box?.scrollTo(0, attention === "end" ? (newest ?? box.scrollHeight) : 0);

    // No fix gets the focus, because a second press of the same key would choose it.
    const hasLostFocus = document.activeElement === document.body;
    if (!isFirst.current && attention === "choice") box?.focus();
    else if (!isFirst.current && hasLostFocus) (find(".primary-button") ?? box)?.focus();
    isFirst.current = false;
  }, [story, attention, ...changes]);
}

/** A hint, or the news that the learner is at a dead end. */
export function Hint({ children }: { children: ComponentChildren }) {
  return (
    <p class="story-note">
      <Icon name="hint" />
      <span>{children}</span>
    </p>
  );
}

/** Shows one of several panels, which are given by their names. Empty ones are left out. */
export function Tabs({ panels }: { panels: Record<string, ComponentChildren> }) {
  const names = Object.keys(panels).filter((name) => panels[name]);
  const [current, setCurrent] = useState(names[0] ?? "");
  return (
    <>
      <div class="story-tabs">
        {names.map((name) => (
          <button key={name} type="button" aria-pressed={name === current} onClick={() => setCurrent(name)}>
            {name}
          </button>
        ))}
      </div>
      {panels[current]}
    </>
  );
}
