import type { ComponentChild } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Marked, noBreakEquations } from "../shared/prose";
import type { QuizQuestion } from "./text-types";

/** How many questions in a row must be answered correctly, so that guessing does not pay. */
const requiredStreak = 2;

interface QuizProps {
  questions: readonly QuizQuestion[];
  onPassed: () => void;
  /** The buttons to show once the quiz is passed. */
  next: ComponentChild;
}

/** The generated questions that end a lesson. A wrong answer is explained, and followed by a new question. */
export function Quiz({ questions, onPassed, next }: QuizProps) {
  const [index, setIndex] = useState(() => Math.floor(Math.random() * questions.length));
  const [streak, setStreak] = useState(0);
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [checked, setChecked] = useState(false);
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => heading.current?.focus(), [index]);
  const q = questions[index % questions.length];
  if (!q) return null;
  const isRight = q.choices.every((c) => c.correct === chosen.includes(c.text));
  const submit = (event: Event) => {
    event.preventDefault();
    setChecked(!checked);
    if (checked) {
      setChosen([]);
      setIndex(index + 1);
      return;
    }
    setStreak(isRight ? streak + 1 : 0);
    if (isRight && streak + 1 === requiredStreak) onPassed();
  };
  const toggle = (text: string) => {
    if (!q.multiple) setChosen([text]);
    else setChosen(chosen.includes(text) ? chosen.filter((c) => c !== text) : [...chosen, text]);
  };
  const passed = checked && streak >= requiredStreak;
  return (
    <>
      <div class="task">
        <h1>Test yourself</h1>
        <p class="note">
          Answer {requiredStreak} questions in a row correctly. So far: {streak}.
        </p>
        <h2 id="quiz-question" ref={heading} tabIndex={-1}>
          {q.text}
        </h2>
      </div>
      <section class="stage" aria-label="What the question is about">
        {q.lines && <pre class="transcript">{q.lines.join("\n")}</pre>}
      </section>
      <form class="lesson-text" onSubmit={submit}>
        <fieldset class="guess quiz" aria-labelledby="quiz-question" disabled={checked}>
          {q.multiple && <p class="note">Select all that apply.</p>}
          {q.choices.map(({ text, correct }) => (
            <label
              key={text}
              class={`${text.length < 8 ? "short" : ""}${checked && correct ? " correct" : ""}`}
            >
              <input
                type={q.multiple ? "checkbox" : "radio"}
                name="answer"
                checked={chosen.includes(text)}
                onChange={() => toggle(text)}
              />
              <span>{noBreakEquations(text)}</span>
            </label>
          ))}
        </fieldset>
        <div class="narration" aria-live="polite">
          {checked && <Explanation question={q} isRight={isRight} />}
        </div>
        <div class="button-row">
          {passed && next}
          <button
            type="submit"
            class={passed ? "link-button" : "primary-button"}
            disabled={chosen.length === 0}
          >
            {checked ? "Another question" : "Check"}
          </button>
        </div>
      </form>
    </>
  );
}

function Explanation({ question, isRight }: { question: QuizQuestion; isRight: boolean }) {
  const answer = question.choices.filter((c) => c.correct).map((c) => c.text);
  return (
    <>
      <h2 class={isRight ? "right" : ""}>{isRight ? "Right" : `The answer is: ${answer.join("; ")}`}</h2>
      {question.explanation.map((text) => (
        <p key={text}>
          <Marked text={text} />
        </p>
      ))}
    </>
  );
}
