import type { Lesson } from "../engine/lesson";
import { Marked, noBreakEquations } from "../shared/prose";
import type { StoreRun } from "./store/run";

/** What the engine says about the last move. */
export function Narration({ view }: { view: Lesson }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it can scroll.
    <div class="narration" role="log" aria-label="What has happened" tabIndex={0}>
      <div>
        {view.headline && <h2>{noBreakEquations(view.headline)}</h2>}
        {view.narration.map((paragraph, i) => (
          <p key={i}>
            <Marked text={paragraph} />
          </p>
        ))}
      </div>
    </div>
  );
}

/** Says so if the remaining goals are out of reach, or a command has failed. */
export function Trouble({ run }: { run: StoreRun }) {
  const view = run.view.value;
  const leaveDeadEnd = async () => {
    for (let moves = view?.moves ?? 0; moves > 0 && run.view.value?.deadEnd; moves--) await run.undo();
  };
  return (
    <div role="status">
      {view?.deadEnd && (
        <p class="dead-end">
          <b>This is a dead end.</b> <Marked text={view.deadEnd} />{" "}
          <button type="button" class="link-button" onClick={() => void leaveDeadEnd()}>
            Undo what led here
          </button>
        </p>
      )}
      {run.problem.value && <p class="dead-end">{run.problem.value}</p>}
    </div>
  );
}
