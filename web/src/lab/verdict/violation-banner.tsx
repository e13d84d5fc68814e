import { useEffect, useState } from "preact/hooks";
import { Steps } from "../../bugs/steps";
import type { Narrative } from "../../bugs/texts";
import { bugs } from "../../engine/bugs";
import { meanings } from "../../engine/properties";
import type { Cause } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { pageUrl } from "../../shared/site";
import { TermLink } from "../../shared/term-link";
import { formatTime } from "../../shared/time";
import { selectTab } from "../state/active-tabs";
import { highlightedViolation } from "../state/highlighted-violation";
import { closeOverlay } from "../state/overlay";
import { useFrameSelector } from "../ui/frame-hooks";
import { Cross } from "../ui/icons";
import { Conflict } from "./conflict";

/**
 * Lazily loads the step-by-step explanation and the scenario text (`run`) of `bug`. Returns null until
 * loaded.
 */
export function useNarrative(bug: string): { narrative: Narrative; run: string } | null {
  const [found, setFound] = useState<{ narrative: Narrative; run: string } | null>(null);
  useEffect(() => {
    let cancelled = false;
    setFound(null);
    if (bug !== "") {
      void import("../../bugs/texts").then(({ narratives, scenarioOf }) => {
        const narrative = narratives.find((s) => s.name === bug);
        if (!cancelled && narrative) setFound({ narrative, run: scenarioOf(bug) });
      });
    }
    return () => {
      cancelled = true;
    };
  }, [bug]);
  return found;
}

/** A banner that says which property was violated, when, and why. */
export function ViolationBanner({ cause, player }: { cause: Cause; player: Player }) {
  const violation = useFrameSelector(player, (f) => f.tracks?.violation ?? -1);
  const bug = useFrameSelector(player, (f) => f.bug);
  const scenario = useFrameSelector(player, (f) => f.scenario ?? "");
  const found = useNarrative(bug);
  useEffect(() => {
    // Dismiss this banner if the user has switched to a run that violates no property.
    if (violation < 0) highlightedViolation.value = null;
  }, [violation]);
  // Use a known bug's hand-written explanation only if the open scenario is that bug's unmodified example.
  const narrative = found?.run === scenario ? found.narrative : undefined;
  return (
    <section class="cause" aria-label="Cause">
      <div class="cause-text" role="status">
        <p>
          <b>
            <TermLink term={cause.property} />
          </b>{" "}
          was violated at {formatTime(cause.time)}.{" "}
          {!cause.bars && <PropertyDefinition property={cause.property} />}
        </p>
        {cause.bars && <Conflict ops={cause.bars} />}
        {cause.bars && <p>{cause.text}</p>}
        {narrative ? (
          <NarrativeSteps narrative={narrative} player={player} />
        ) : (
          <CheckerExplanation cause={cause} bug={bug} />
        )}
      </div>
      <button
        type="button"
        class="round"
        aria-label="Close the explanation"
        onClick={() => {
          highlightedViolation.value = null;
        }}
      >
        <Cross />
      </button>
    </section>
  );
}

/**
 * Seeks to the run's first violation of a correctness property, highlights the operations and members
 * involved, and shows an explanation.
 */
export async function explainViolation(player: Player): Promise<void> {
  if (await player.showViolation()) return;
  highlightedViolation.value = player.frame.value?.verdict.cause ?? null;
  if (highlightedViolation.value?.ops.length) selectTab("time", "history");
  closeOverlay();
}

/** Shows the definition of a correctness property, given its name, such as "ElectionSafety". */
export function PropertyDefinition({ property }: { property: string }) {
  const meaning = meanings[property];
  return meaning ? <span class="soft">The rule: {meaning}</span> : null;
}

/** Lists the steps by which a known bug causes a violation. Clicking a step seeks to its time. */
function NarrativeSteps({ narrative, player }: { narrative: Narrative; player: Player }) {
  const current = useFrameSelector(player, (f) => narrative.steps.findLastIndex((s) => s.at <= f.time));
  const go = (step: number) => {
    player.pause();
    void player.seek(narrative.steps[step]?.at ?? 0);
  };
  return <Steps steps={narrative.steps} current={current} onPick={go} />;
}

/** The checker's explanation of a violation, for runs that have no hand-written explanation. */
function CheckerExplanation({ cause, bug }: { cause: Cause; bug: string }) {
  const injected = bugs.find((b) => b.name === bug);
  return (
    <ul>
      {!cause.bars && cause.text.map((sentence) => <li key={sentence}>{sentence}</li>)}
      {injected && (
        <li>
          {!cause.bars && `This cluster has an injected bug: ${injected.summary} `}
          <a href={pageUrl("bugs", bug)}>How the bug breaks a cluster, in three steps</a>
        </li>
      )}
    </ul>
  );
}
