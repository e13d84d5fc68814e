import { bugs } from "../engine/bugs";
import { meanings } from "../engine/properties";
import { type Player, useFrame } from "../shared/player";
import { pageUrl } from "../shared/site";
import { parseUrlParams } from "./url-params";

/** What to know about the properties that need more than a fault. */
const advice: Partial<Record<string, string>> = {
  Fencing: "To pause a client, add a line such as “at 3s pause client A 10s” in the Scenario view.",
  Liveness:
    "Then open the cluster menu below the diagram and choose “End all faults and settle” under “More”.",
  Stability: "The lab doesn’t check this property, so count the leaders in the Story pane.",
};

/**
 * The goal of "Break it yourself": to violate the property that the injected bug breaks. It follows the
 * verdict, because the goals of a scenario can't refer to the checks of the clients' history.
 */
export function BugGoal({ player }: { player: Player }) {
  const name = useFrame(player, "setup").bug;
  const violated = useFrame(player, "verdict").cause?.property ?? "";
  const bug = bugs.find((b) => b.name === name);
  if (!bug) return null;
  if (!parseUrlParams(location.search, location.hash).showBugGoal) return null;

  return (
    <section class="task" aria-label="Task">
      <h2>Task</h2>
      <p>
        Make this cluster violate {bug.violates}: “{meanings[bug.violates]}”
      </p>
      <p role="status">
        {violated === "" && (
          <span class="soft">Click a member or a message to inject a fault. {advice[bug.violates]}</span>
        )}
        {violated === bug.violates && <b class="done">{violated} is violated.</b>}
        {violated !== "" && violated !== bug.violates && `This run violates ${violated} instead.`}
      </p>
      <details>
        <summary>Hint</summary>
        {bug.summary} <a href={pageUrl("bugs", name)}>See a three-step solution</a>
      </details>
    </section>
  );
}
