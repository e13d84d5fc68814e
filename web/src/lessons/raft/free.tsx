import { useEffect, useState } from "preact/hooks";
import type { Offer } from "../../engine/lesson";
import type { Cluster } from "../../engine/play";
import type { Page, Run } from "../../engine/raft-page";
import { newSearchEngine, type SearchEngine } from "../../engine/search";
import type { Played, SearchState } from "../../engine/types";
import { HandInLink } from "../../shared/goal";
import { pageUrl } from "../../shared/site";
import type { Place } from "./place";
import { endOf } from "./playback";

/** The engine's response to the learner's own moves. */
export interface FreeRun extends Partial<Played> {
  moves: readonly string[];
  /** The picture before the last move, if that has just been made. */
  start?: Cluster | undefined;
  problem?: string | undefined;
}

/** It is downloaded for the first free move. The lesson's own runs were recorded when the site was built. */
let engine: SearchEngine | undefined;

/** Runs the free moves of `place`. The result is undefined in any other phase, and until the engine has started. */
export function useFreeRun(page: Page, place: Place, seed: number): FreeRun | undefined {
  const [result, setResult] = useState<FreeRun>();
  useEffect(() => {
    if (place.phase !== "free") return setResult(undefined);
    const { moves } = place;
    const run = page.runs[place.run] as Run;
    const text = place.run === 0 ? page.task : run.scenario;
    // Without these, a learner could not see why a move of their own has failed.
    const topics = place.run === 0 ? run.topics : run.topics.concat("commits", "elections");

    let isWanted = true;
    const show = ({ problem, played }: SearchState) =>
      isWanted &&
      setResult((last) => {
        const start =
          last?.position && last.moves.length < moves.length ? endOf(last.position.turn) : undefined;
        return { ...played, moves, start, problem };
      });

    engine ??= newSearchEngine();
    engine
      .call({ bug: "", runs: 0, play: { text, topics, moves: [...moves], seed } })
      .then(show, (error: Error) => {
        engine = undefined;
        if (isWanted) setResult({ moves, problem: `the engine has stopped: ${error.message}` });
      });
    return () => {
      isWanted = false;
    };
  }, [page, place, seed]);
  return place.phase === "free" ? result : undefined;
}

interface FreeMovesProps {
  run: FreeRun | undefined;
  /** In homework, the lesson's own moves. */
  extra: readonly Offer[] | undefined;
  isPlaying: boolean;
  /** Adds moves to those of `run`. */
  onMoves: (...moves: string[]) => void;
}

/** The buttons for the learner's own moves, and what the last one has led to. */
export function FreeMoves({ run, extra, isPlaying, onMoves }: FreeMovesProps) {
  const [member, setMember] = useState(1);
  if (!run) return <p class="soft">Starting the cluster …</p>;
  if (!run.position) {
    return (
      <p role="alert">
        That did not work: {run.problem}.{" "}
        <button type="button" class="link-button" onClick={() => onMoves()}>
          Try again
        </button>
      </p>
    );
  }

  const { offers, turn } = run.position;
  // Keyed by position, a button keeps the focus when Crash turns into Restart.
  const buttons = (list: readonly Offer[]) => (
    <div class="moves" aria-live="off">
      {list.map((offer, i) => (
        <button key={i} type="button" class="offer" onClick={() => onMoves(offer.move)}>
          {offer.text}
        </button>
      ))}
    </div>
  );
  return (
    <>
      {extra && run.grade?.reason === "" && (
        <HandInLink url={new URL(pageUrl("lab", run.link?.slice(1)), location.href).href} />
      )}
      {extra && run.grade?.reason && <p>This run does not count: {run.grade.reason}.</p>}
      {extra && offers.length > 0 && buttons(extra.toSorted((a, b) => a.text.length - b.text.length))}
      <fieldset class="member-choice" aria-label="Where to make a move">
        {endOf(turn).members.map((m) => (
          <label key={m.id}>
            <input type="radio" name="member" checked={m.id === member} onChange={() => setMember(m.id)} />
            {m.name}
          </label>
        ))}
      </fieldset>
      {buttons(offers.filter((offer) => offer.member === member || offer.member === 0))}
      {offers.length === 0 && <p>This run has no room for more moves. Go back to try others.</p>}
      {run.moves.length > 0 && !isPlaying && (
        <p class="story-news">{turn.narration.join(" ") || "Nothing changed."}</p>
      )}
    </>
  );
}
