import { useRef, useState } from "preact/hooks";
import type { Question as Asked } from "../engine/types";
import { noBreakEquations } from "./prose";

/** A multiple-choice question. onGuess receives the text of the chosen answer. */
interface QuestionProps {
  question: Asked;
  onGuess: (choice: string) => void;
}

/** The quiz question that opens a lesson. A click submits a choice at once; arrow keys only select it. */
export function Question({ question, onGuess }: QuestionProps) {
  const [chosen, setChosen] = useState<string | null>(null);
  const byArrow = useRef(false);
  // Sort the choices, because the scenario lists the correct answer first.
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
