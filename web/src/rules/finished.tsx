import { Marked } from "../shared/prose";
import type { Answers } from "./answers";
import { sheet } from "./sheet";

/** The parts of Figure 2 that the sheet has no blank for. */
const given = {
  State: [
    "On disk before any reply: `currentTerm`, `votedFor`, and the log.",
    "In memory: `commitIndex` and `lastApplied`.",
    "A leader also tracks each follower’s `nextIndex` and `matchIndex`.",
  ],
  "All members": [
    "Apply committed entries in order.",
    "Become a follower as soon as I see a higher term.",
    "After a random time without a leader, start a new term and ask for votes.",
    "As leader, send heartbeats. If a follower says no, send earlier entries.",
  ],
};

/** Figure 2 with the learner's own answers, all of which are right. */
export function FinishedFigure({ answers }: { answers: Answers }) {
  const answerTo = (name?: string) => answers.list.find((a) => a.blank.name === name)?.text.value;
  return (
    <>
      <h2 class="same">That’s Raft: your Figure 2</h2>
      <div class="w-finished">
        {Object.entries(given).map(([title, lines]) => (
          <section key={title}>
            <h3>{title}</h3>
            {lines.map((text) => (
              <p key={text}>
                <Marked text={text} />
              </p>
            ))}
          </section>
        ))}
        {sheet.map(({ title, lines }) => (
          <section key={title}>
            <h3>{title}</h3>
            {lines.map(({ name, text }) => (
              <p key={text}>
                {text} {name && <code class="same">{answerTo(name)}</code>}
              </p>
            ))}
          </section>
        ))}
      </div>
      <p>
        Together, these rules guarantee Election Safety, Leader Append-Only, Log Matching, Leader
        Completeness, and State Machine Safety.
      </p>
      <small>
        Each answer matches the paper’s rule for all possible values up to 12, as well as some larger ones.
      </small>
    </>
  );
}
