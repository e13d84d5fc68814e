import { Fragment } from "preact";
import { useState } from "preact/hooks";
import { Marked } from "../../shared/prose";
import { Hint } from "../frame";
import { Editor, SyntaxHelp } from "./editor";
import type { Level } from "./level";
import { choicesOf } from "./place";
import { Paragraphs } from "./story";

/** The fix: sentences to complete, or transactions to type. */
export function Repair({ level }: { level: Level }) {
  const { text, place, hintCount } = level;
  return (
    <>
      {text.dare ? (
        <h2 class="c-question">{text.question || "How would you fix it?"}</h2>
      ) : (
        <Paragraphs texts={text.about} class="c-about" />
      )}
      {place.isTyping && <Editor level={level} />}
      {place.isTyping && <Paragraphs texts={text.notes} class="c-scope" />}
      {choicesOf(text, place).length > 0 && <Sentences key={place.isTyping} level={level} />}
      {!text.dare && (
        <ul class="c-rules" aria-label="Rules">
          {text.rules.map((rule) => (
            <li key={rule}>
              <Marked text={rule} />
            </li>
          ))}
        </ul>
      )}
      {place.isTyping && <SyntaxHelp />}
      {!text.dare &&
        text.hints?.slice(0, hintCount).map((hint) => (
          <Hint key={hint}>
            <Marked text={hint} />
          </Hint>
        ))}
    </>
  );
}

/** The sentences with their blanks, and the options of one blank. None is preselected. */
function Sentences({ level: { text, place, edit } }: { level: Level }) {
  const choices = choicesOf(text, place);
  const [current, setCurrent] = useState(choices[0]?.[0] ?? 0);
  const choice = text.choices?.[current];
  const pick = (label: string) => {
    edit({ picks: place.picks.with(current, label) });
    const needsLook = (i: number) => i > current || (i < current && !place.picks[i]);
    setCurrent(choices.find(([i]) => needsLook(i))?.[0] ?? current);
  };
  const isBroken = (label: string) =>
    !place.isTyping && place.broken.includes(String(place.picks.with(current, label)));

  return (
    <>
      <div class="story-rule c-sentences">
        {choices.map(([i, { prompt }]) => (
          <Fragment key={i}>
            <span>{prompt}</span>
            <button
              type="button"
              class={place.picks[i] ? "" : "empty"}
              aria-pressed={i === current}
              onClick={() => setCurrent(i)}
            >
              {place.picks[i] || (i === current ? "choose below" : "choose next")}
            </button>
          </Fragment>
        ))}
      </div>
      <fieldset class="story-choice c-options" aria-label={choice?.prompt}>
        {choice?.options.map(({ label }, i) => (
          <button
            key={i}
            type="button"
            aria-pressed={label === place.picks[current]}
            onClick={() => pick(label)}
          >
            {label} {isBroken(label) && <small>broken</small>}
          </button>
        ))}
      </fieldset>
    </>
  );
}
