import { useEffect, useRef } from "preact/hooks";
import { Steps } from "../../bugs/steps";
import type { Narrative } from "../../bugs/texts";
import type { Bug } from "../../engine/bugs";
import { newSearchEngine } from "../../engine/search";
import type { Frame, SearchState } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { pageUrl } from "../../shared/site";
import { currentExample, examples } from "../state/examples";
import { openExample, openText } from "../state/open-scenario";
import { closeOverlay } from "../state/overlay";
import { bugSearch, shortName } from "./bug-search";
import { explainViolation, PropertyDefinition, useNarrative } from "./violation-banner";

/** The known bug to describe, and the run into which it can be injected. */
interface BugDetailProps {
  bug: Bug;
  frame: Frame;
  player: Player;
}

/** Describes `bug`, with buttons to inject it, watch an example, or fuzz for a failing run. */
export function BugDetail({ bug, frame, player }: BugDetailProps) {
  const found = useNarrative(bug.name);
  const example = examples.find((s) => s.name === `bugs/${bug.name}`);
  return (
    <section class="bug-detail" aria-label={bug.name}>
      <h3>{bug.name}</h3>
      <p>{bug.summary}</p>
      <p class="soft">
        It violates <b>{bug.violates}</b>. <PropertyDefinition property={bug.violates} />{" "}
        <a href={pageUrl("bugs", bug.name)} target="_blank" rel="noreferrer">
          Explanation and sources
        </a>
      </p>
      <div class="button-row">
        <button type="button" onClick={() => void injectAndPlay(player, bug.name)}>
          Break it yourself
        </button>
        {example && (
          <button
            type="button"
            onClick={() => {
              closeOverlay();
              void openExample(player, example.name);
            }}
          >
            Watch an example
          </button>
        )}
        <button
          type="button"
          class="primary"
          disabled={bugSearch.running.value}
          onClick={() => void bugSearch.start(bug.name, newSearchEngine)}
        >
          Search for a failing run
        </button>
        {frame.bug !== "" && (
          <button type="button" onClick={() => void injectAndPlay(player, "")}>
            Remove {shortName(frame.bug)}
          </button>
        )}
      </div>
      {found && (
        <Steps
          steps={found.narrative.steps}
          current={-1}
          onPick={(i) => void openAtStep(player, found.run, found.narrative, i)}
        />
      )}
      <SearchProgress player={player} />
    </section>
  );
}

/** Shows the fuzzer's progress in searching for a run that triggers a bug, and its result. */
function SearchProgress({ player }: { player: Player }) {
  const state = bugSearch.state.value;
  const problem = bugSearch.problem.value;
  const unseen = bugSearch.hasUnseenResult.value;
  useEffect(() => {
    bugSearch.hasUnseenResult.value = false;
  }, [unseen]);
  // On a phone, the progress is below the visible part of the dialog.
  const section = useRef<HTMLElement>(null);
  const phase = state ? describePhase(state, bugSearch.running.value, problem) : "";
  const previousPhase = useRef(phase);
  useEffect(() => {
    if (phase !== previousPhase.current) section.current?.scrollIntoView({ block: "nearest" });
    previousPhase.current = phase;
  }, [phase]);
  if (!state) return null;
  return (
    <section class="search" aria-label="Search" ref={section}>
      <h3>Search for {state.bug}</h3>
      <dl>
        <Statistic name="runs" value={state.runs.toLocaleString("en")} />
        <Statistic
          name="runs per second"
          value={bugSearch.runsPerSecond.value.toFixed(bugSearch.runsPerSecond.value < 10 ? 1 : 0)}
        />
        <Statistic name="behaviours seen" value={state.features.toLocaleString("en")} />
        <Statistic name="simulated" value={`${Math.round(state.simulated / 1e9).toLocaleString("en")} s`} />
      </dl>
      {/* Screen readers announce each change of this text, so it contains no counters. */}
      <p role="status">{phase}</p>
      {state.property && (
        <p class="soft">
          {state.lines} lines left after {state.shrinkAttempts.toLocaleString("en")} attempts to remove some.
        </p>
      )}
      <div class="button-row">
        {bugSearch.running.value && (
          <>
            <progress aria-label="Searching" />
            <button type="button" onClick={() => bugSearch.stop()}>
              Cancel
            </button>
          </>
        )}
        {state.done && state.scenario && (
          <button
            type="button"
            class="primary"
            onClick={() => {
              closeOverlay();
              void openText(player, state.scenario ?? "", "The run");
            }}
          >
            Watch the run
          </button>
        )}
      </div>
    </section>
  );
}

/** One labelled counter of the fuzzer's progress. */
function Statistic({ name, value }: { name: string; value: string }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  );
}

/** Returns the status sentence of the bug search. `problem` is the error that ended it, or "". */
function describePhase(state: SearchState, running: boolean, problem: string): string {
  if (problem) return `The search ended: ${problem}.`;
  if (state.done) return state.scenario ? `Found: ${state.property} is violated.` : "Nothing was found.";
  if (!running) return "Cancelled.";
  if (state.property) return `Found a run that violates ${state.property}. Shrinking it …`;
  return "The fuzzer generates runs with random faults, and mutates those that reach new behaviour.";
}

/** Restarts and plays the run with the bug `name` injected, or without a bug if `name` is "". */
async function injectAndPlay(player: Player, name: string): Promise<void> {
  if (await player.injectBug(name)) return;
  closeOverlay();
  player.play();
}

/** Opens the bug's scenario text `run`, highlights its violation, and seeks to narrative.steps[step]. */
async function openAtStep(player: Player, run: string, narrative: Narrative, step: number): Promise<void> {
  if (await player.open(run)) return;
  currentExample.value = `bugs/${narrative.name}`;
  closeOverlay();
  await player.simulateTo(narrative.until);
  await explainViolation(player);
  await player.seek(narrative.steps[step]?.at ?? 0);
}
