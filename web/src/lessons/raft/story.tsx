// The text beside the figure, for each phase of a lesson.
import type { ComponentChildren } from "preact";
import type { Page, Run } from "../../engine/raft-page";
import { describeMessages } from "../../shared/figure/scene";
import { Prose } from "../../shared/prose";
import { LecturerNotes } from "../lecturer";
import type { LessonText } from "../text-types";
import type { Place } from "./place";
import { messagesOf } from "./playback";

/** The rule that is being tried, and a sentence for each of the first `count` moves. */
export function Moves(props: { text: LessonText; page: Page; run: Run; count: number }) {
  const { text, page, run, count } = props;
  const isFix = run !== page.runs[0];
  return (
    <>
      {isFix ? (
        <p class="story-rule">
          <small>{page.question}</small> {run.title}
        </p>
      ) : (
        <Prose blocks={text.intro} />
      )}
      {isFix && count === 0 && <p>Make the same moves again.</p>}
      {count > 0 && (
        <ol class="story-steps">
          {run.steps.slice(1, count + 1).map((step, i) => (
            <li key={i}>
              {step.text} <span class="visually-hidden">{describeMessages(messagesOf(step.turn.beats))}</span>
            </li>
          ))}
        </ol>
      )}
      {count === run.steps.length - 1 && <p>{run.why}</p>}
    </>
  );
}

/** The fixes. One that has failed keeps its verdict. */
export function Choice(props: {
  page: Page;
  place: Place;
  onPick: (run: number) => void;
  onEnter: () => void;
}) {
  const { page, place, onPick, onEnter } = props;
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter") return;
    event.preventDefault(); // the focus moves to the button, which this key must not press too
    onEnter();
  };

  return (
    <fieldset class="story-choice">
      <legend>{page.question}</legend>
      {[...page.runs.entries()].slice(1).map(([i, run]) => (
        <label key={i}>
          <input
            type="radio"
            name="fix"
            checked={i === place.run}
            onChange={() => onPick(i)}
            onKeyDown={onKeyDown}
          />
          <span>
            {run.title} {place.tried.includes(i) && <small>{run.outcome}</small>}
          </span>
        </label>
      ))}
    </fieldset>
  );
}

/** The standard names for what the learner has found, and where to read more. */
export function Names({ text, children }: { text: LessonText; children: ComponentChildren }) {
  return (
    <>
      <p class="story-rule kept">
        <small>Your rule</small> {text.rule}
      </p>
      <Prose blocks={text.summary.blocks} />
      {children}
      <details class="notes">
        <summary>{text.reference.title}</summary>
        <Prose blocks={text.reference.blocks} />
        <LecturerNotes text={text} />
      </details>
    </>
  );
}
