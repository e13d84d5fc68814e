import { useState } from "preact/hooks";
import type { Goal } from "../engine/types";
import { Marked, noBreakEquations } from "./prose";

/** SVG path data for the icon of each state of a goal. */
const goalIcons = {
  done: "M4 12l5 5L19 6",
  open: "M3 11a8 8 0 1 0 16 0a8 8 0 1 0-16 0",
  next: "M4 11h14m-6-6 6 6-6 6",
};

/** What to do in a section. The next goal gives its hints one at a time. */
export function GoalLine({ goal, isNext }: { goal: Goal; isNext: boolean }) {
  const [hintsShown, setHintsShown] = useState(0);
  const state = goal.reached ? "done" : isNext ? "next" : "open";
  return (
    <div class={`goal ${state}`}>
      <svg viewBox="0 0 22 22" role="img" aria-label={goal.reached ? "Done:" : "To do:"}>
        <path d={goalIcons[state]} />
      </svg>
      <span>{noBreakEquations(goal.text)}</span>
      {isNext && hintsShown < goal.hints.length && (
        <button type="button" class="link-button" onClick={() => setHintsShown(hintsShown + 1)}>
          Hint
        </button>
      )}
      <div role="status">
        {goal.hints.slice(0, isNext ? hintsShown : 0).map((hint) => (
          <p key={hint} class="hint">
            <Marked text={hint} />
          </p>
        ))}
      </div>
    </div>
  );
}
