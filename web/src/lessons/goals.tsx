import { useState } from "preact/hooks";
import type { Goal } from "../engine/types";
import { noBreakEquations } from "./prose";
import type { LessonRun } from "./run";

/** SVG path data for the checklist icon of each state of a lesson's goal. */
const goalIcons = {
  done: "M4 12l5 5L19 6",
  open: "M3 11a8 8 0 1 0 16 0a8 8 0 1 0-16 0",
  current: "M4 11h14m-6-6 6 6-6 6",
};

/**
 * Shows the checklist of a lesson's tasks (goals). For the goal at index `current`, it adds hints and
 * keyboard-accessible buttons for the suggested actions.
 */
export function Goals({ run, current }: { run: LessonRun; current: number }) {
  const goals = run.lesson.value?.goals ?? [];
  const goal = goals[current];
  return (
    <>
      {goal && (
        <ul class="offers">
          {run.offers.value.map((o) => (
            <li key={o.action}>
              <button type="button" class="offer" onClick={() => void run.act(o.action)}>
                {o.text}
              </button>
            </li>
          ))}
        </ul>
      )}
      <ol class="goals">
        {goals.map((g, i) => {
          const state = g.reached ? "done" : i === current ? "current" : "open";
          return (
            <li key={g.text} class={state}>
              <svg viewBox="0 0 22 22" role="img" aria-label={g.reached ? "Done:" : "To do:"}>
                <path d={goalIcons[state]} />
              </svg>
              <span>{noBreakEquations(g.text)}</span>
            </li>
          );
        })}
      </ol>
      <p class="visually-hidden" role="status">
        {goals.filter((g) => g.reached).length} of {goals.length} goals reached
      </p>
      {goal && <Hints key={current} goal={goal} run={run} />}
    </>
  );
}

/**
 * Shows a button that reveals the hints for the task `goal` one by one, and a button to restart the lesson.
 */
function Hints({ goal, run }: { goal: Goal; run: LessonRun }) {
  const [shown, setShown] = useState(0);
  return (
    <>
      {goal.hints.slice(0, shown).map((hint) => (
        <p key={hint} class="hint">
          {noBreakEquations(hint)}
        </p>
      ))}
      <p class="help">
        {shown < goal.hints.length && (
          <button type="button" class="link-button" onClick={() => setShown(shown + 1)}>
            {shown === 0 ? "Hint" : "Another hint"}
          </button>
        )}
        <button type="button" class="link-button" onClick={() => void run.start()}>
          Start again
        </button>
      </p>
    </>
  );
}
