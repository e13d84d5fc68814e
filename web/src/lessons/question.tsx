import { useRef, useState } from "preact/hooks";
import type { Question } from "../engine/lesson";
import { noBreakEquations } from "../shared/prose";

/** The prediction that opens a lesson. A click submits a choice at once; arrow keys only select it. */
export function Prediction({ question, onGuess }: { question: Question; onGuess: (choice: string) => void }) {
  const [chosen, setChosen] = useState<string | null>(null);
  const byArrow = useRef(false);
  // Sort the choices, so that their position gives nothing away.
  const choices = question.choices.toSorted((a, b) => a.text.localeCompare(b.text, "en"));
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (chosen !== null) onGuess(chosen);
      }}
    >
      <fieldset
        class="guess"
        onKeyDown={(event) => {
          byArrow.current = event.key.startsWith("Arrow");
        }}
        onPointerDown={() => {
          byArrow.current = false;
        }}
      >
        <legend>
          <h2>{noBreakEquations(question.text)}</h2>
        </legend>
        {choices.map(({ text }) => (
          <label key={text}>
            <input
              type="radio"
              name="guess"
              checked={chosen === text}
              onChange={() => (byArrow.current ? setChosen(text) : onGuess(text))}
            />
            <span>{noBreakEquations(text)}</span>
          </label>
        ))}
      </fieldset>
      {chosen !== null && (
        <button type="submit" class="primary-button">
          See what happens
        </button>
      )}
    </form>
  );
}

/** Repeats the opening question with the learner's `guess`, and with the right answer if `reveal` is set. */
export function PredictionResult(props: { question: Question; guess: string | null; reveal: boolean }) {
  const { question, guess, reveal } = props;
  const right = question.choices.find((c) => c.correct)?.text;
  return (
    <p class="guess-result">
      {noBreakEquations(question.text)} {guess !== null && <>You said: “{guess}”. </>}
      {reveal && (guess === right ? <b>Right.</b> : <>The answer is: “{right}”.</>)}
    </p>
  );
}
