import { useEffect, useState } from "preact/hooks";
import { Steps } from "../../bugs/steps";
import type { Story } from "../../bugs/texts";
import { bugs } from "../../engine/bugs";
import { meanings } from "../../engine/properties";
import type { Cause } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { addressOf } from "../../shared/site";
import { clock } from "../../shared/time";
import { close } from "../state/overlay";
import { spotlight } from "../state/spotlight";
import { pane } from "../state/view-state";
import { useOf } from "../ui/frame-hooks";
import { Cross } from "../ui/icons";

/** Lazily loads a bug's narrative and scenario. Returns null until they are available. */
export function useStory(bug: string): { story: Story; run: string } | null {
  const [found, setFound] = useState<{ story: Story; run: string } | null>(null);
  useEffect(() => {
    let gone = false;
    setFound(null);
    if (bug !== "") {
      void import("../../bugs/texts").then(({ stories, scenarioOf }) => {
        const story = stories.find((s) => s.name === bug);
        if (!gone && story) setFound({ story, run: scenarioOf(bug) });
      });
    }
    return () => {
      gone = true;
    };
  }, [bug]);
  return found;
}

/** The explanation of a violation, between the stage and the timeline. */
export function CauseStrip({ cause, player }: { cause: Cause; player: Player }) {
  const violation = useOf(player, (f) => f.tracks?.violation ?? -1);
  const bug = useOf(player, (f) => f.bug);
  const scenario = useOf(player, (f) => f.scenario ?? "");
  const found = useStory(bug);
  useEffect(() => {
    // The run or branch has changed, and the new one has no violation.
    if (violation < 0) spotlight.value = null;
  }, [violation]);
  // The steps are true only for the run that they were written for.
  const story = found?.run === scenario ? found.story : undefined;
  return (
    <section class="cause" aria-label="Cause">
      <Cross />
      <div class="cause-words" role="status">
        <p>
          <b>{cause.property}</b> broke at {clock(cause.time)}. <Meaning of={cause.property} />
        </p>
        {story ? <StorySteps story={story} player={player} /> : <Known cause={cause} bug={bug} />}
      </div>
      <button
        type="button"
        class="round"
        aria-label="Close the explanation"
        onClick={() => {
          spotlight.value = null;
        }}
      >
        <Cross />
      </button>
    </section>
  );
}

/** Goes to the violation, highlights the operations and members that are involved, and explains it. */
export async function showCause(player: Player): Promise<void> {
  if (await player.showViolation()) return;
  spotlight.value = player.frame.value?.verdict.cause ?? null;
  pane.value = "timeline";
  close();
}

/** What a property means, for readers who see its name for the first time. */
export function Meaning({ of }: { of: string }) {
  const meaning = meanings[of];
  return meaning ? <span class="soft">The rule: {meaning}</span> : null;
}

/** The steps of a bug's narrative, as buttons that seek in the current run. */
function StorySteps({ story, player }: { story: Story; player: Player }) {
  const current = useOf(player, (f) => story.steps.findLastIndex((s) => s.at <= f.time));
  const go = (step: number) => {
    player.pause();
    void player.seek(story.steps[step]?.at ?? 0);
  };
  return <Steps steps={story.steps} current={current} onPick={go} />;
}

/** The checker's explanation of a violation, for runs that have no narrative. */
function Known({ cause, bug }: { cause: Cause; bug: string }) {
  const planted = bugs.find((b) => b.name === bug);
  return (
    <ul>
      {cause.text.map((sentence) => (
        <li key={sentence}>{sentence}</li>
      ))}
      {planted && (
        <li>
          This cluster has a planted bug: {planted.sentence}{" "}
          <a href={addressOf("bugs", bug)}>How it breaks a cluster, in three steps</a>
        </li>
      )}
    </ul>
  );
}
