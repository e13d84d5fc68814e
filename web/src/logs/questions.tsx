// The form in which a learner answers the questions about a position.
import type { ComponentChildren } from "preact";
import {
  type Attempt,
  type Feedback,
  possibleQuestion,
  type Questions,
  safeQuestion,
  winnersQuestion,
} from "../engine/logtable";
import type { Table } from "../engine/tables";
import { Sign } from "./layout";
import { longestLogOf, nameOf } from "./table";

/** The answers so far. */
export interface Choices {
  isPossible?: boolean;
  winners: number[];
  safe?: number | undefined;
}

/** Returns the questions that are open to an answer. The last two need logs that the learner takes for possible. */
function openQuestions(asks: Questions, { isPossible }: Choices): Questions {
  const hasFuture = !asks.possible || isPossible === true;
  return { possible: asks.possible, winners: asks.winners && hasFuture, safe: asks.safe && hasFuture };
}

/** Returns the choices as an attempt, or undefined if an answer is missing. Some member can always win. */
export function attemptOf(asks: Questions, choices: Choices): Attempt | undefined {
  const { isPossible, winners, safe } = choices;
  const open = openQuestions(asks, choices);
  if (open.possible && isPossible === undefined) return undefined;
  if (open.winners && winners.length === 0) return undefined;
  if (open.safe && safe === undefined) return undefined;
  return { isPossible: isPossible ?? true, winners, safe: safe ?? 0 };
}

interface Props {
  table: Table;
  asks: Questions;
  choices: Choices;
  onChange: (choices: Choices) => void;
  /** It is set once the choices have been checked. */
  feedback?: Feedback | undefined;
}

export function QuestionForm({ table, asks, choices, onChange, feedback }: Props) {
  const open = openQuestions(asks, choices);
  const { winners } = choices;
  const wrong = feedback?.wrong;
  const members = table.rows.map((_, member) => member);
  const toggled = (member: number) => members.filter((m) => winners.includes(m) !== (m === member));
  const choice = (label: string | number, isChosen: boolean, change: Partial<Choices>, isWrong = false) => (
    <button
      key={label}
      type="button"
      class={isWrong ? "wrong" : undefined}
      aria-pressed={isChosen}
      onClick={() => onChange({ ...choices, ...change })}
    >
      {label}
    </button>
  );

  // If the logs can't occur, the other answers are neither right nor wrong.
  const wrongLater = wrong?.possible ? undefined : wrong;
  return (
    <>
      {open.possible && (
        <Question text={possibleQuestion} isWrong={wrong?.possible}>
          {choice(
            "Yes",
            choices.isPossible === true,
            { isPossible: true },
            wrong?.possible && choices.isPossible,
          )}
          {choice(
            "No",
            choices.isPossible === false,
            { isPossible: false },
            wrong?.possible && !choices.isPossible,
          )}
        </Question>
      )}
      {open.winners && (
        <Question text={winnersQuestion} hint="Select all that apply." isWrong={wrongLater?.winners}>
          {members.map((m) =>
            choice(
              nameOf(m),
              winners.includes(m),
              { winners: toggled(m) },
              wrongLater?.winners && m === feedback?.member,
            ),
          )}
        </Question>
      )}
      {open.safe && (
        <Question
          text={safeQuestion}
          hint="Up to which index must every future leader have the same entries?"
          isWrong={wrongLater?.safe}
        >
          {Array.from({ length: longestLogOf(table) + 1 }, (_, safe) =>
            choice(
              safe || "none",
              choices.safe === safe,
              { safe },
              wrongLater?.safe && choices.safe === safe,
            ),
          )}
        </Question>
      )}
    </>
  );
}

/** `isWrong` is undefined until the answer has been checked. */
function Question(props: {
  text: string;
  hint?: string;
  isWrong: boolean | undefined;
  children: ComponentChildren;
}) {
  const { text, hint, isWrong, children } = props;
  const result = isWrong ? "wrong" : "right";
  return (
    <fieldset class={`question ${isWrong === undefined ? "" : result}`}>
      <legend>
        {isWrong !== undefined && <Sign isGood={!isWrong} />}
        {text}
        {isWrong !== undefined && <span class="visually-hidden">Your answer is {result}.</span>}
      </legend>
      {hint && <p class="soft">{hint}</p>}
      <div>{children}</div>
    </fieldset>
  );
}
