import { useEffect, useState } from "preact/hooks";
import type { Grade } from "../engine/types";
import { GoalLine } from "../shared/goal";
import { LinkBox } from "../shared/link-box";
import { formatProblem, type Player, useFrame } from "../shared/player";
import { BugGoal } from "./bug-goal";
import { openedVisit } from "./saved-visit";
import { shareUrl } from "./share";

/** The engine's grade for a run, and the link that would get this grade. */
interface Submission extends Grade {
  link: string;
}

/** The goals of a scenario, whether the run reaches them, and how to hand it in. */
export function Task({ player }: { player: Player }) {
  const goals = useFrame(player, "goals");
  const submission = useSubmission(player, goals.length > 0 && goals.every((goal) => goal.reached));
  if (goals.length === 0) return <BugGoal player={player} />;

  const next = goals.find((g) => !g.reached);
  return (
    <section class="task" aria-label="Task">
      <h2>Task</h2>
      {goals.map((goal, i) => (
        <GoalLine
          key={goal.text}
          goal={{ ...goal, reached: goal.reached && submission?.earned[i] !== false }}
          isNext={goal === next}
        />
      ))}
      <div role="status">{!next && <Outcome submission={submission} />}</div>
    </section>
  );
}

/**
 * Returns the grade of the current run once it has reached all goals, and null before. Reaching them is not
 * enough: the run must also match the task, and a violation must be due to the bug.
 */
function useSubmission(player: Player, allReached: boolean): Submission | null {
  const scenario = player.saved.value;
  const task = openedVisit.value?.origin ?? "";
  const key = allReached ? `${task}\n${scenario}` : "";
  const [graded, setGraded] = useState<{ key: string; submission: Submission }>();
  useEffect(() => {
    if (key === "") return;
    void player.send({ kind: "grade", text: task }).then(({ problem, ...result }) => {
      const grade = result.grade ?? { earned: [], reason: problem ? formatProblem(problem) : "no response" };
      setGraded({ key, submission: { ...grade, link: result.link ?? "" } });
    });
  }, [player, key, task]);
  return graded?.key === key ? graded.submission : null;
}

/** Says whether a run that has reached all goals counts, and if so offers its link. */
function Outcome({ submission }: { submission: Submission | null }) {
  if (!submission) return <p class="soft">Checking the run …</p>;
  if (submission.reason !== "") {
    return (
      <p>
        <b class="problem">This run doesn’t count:</b> {submission.reason}. Undo your changes or edit them in
        the Scenario view.
      </p>
    );
  }
  if (!openedVisit.value?.origin) return <b class="done">You’ve reached every goal.</b>;
  return <LinkBox label="Done. Hand in this link:" url={shareUrl(submission.link, null, false)} />;
}
