// Where the page gets the view of a place: from the views that were computed with the site, or else from the engine.
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { Level, Query, View } from "../../engine/level";
import type { Page, Run } from "../../engine/raft-page";
import { newSearchEngine, type SearchEngine } from "../../engine/search";
import { type Place, runOf } from "./place";

let engine: SearchEngine | undefined;

/** The level does not know one of the moves. */
class InvalidMoves extends Error {}

/** Sends a query to the engine, which it starts if necessary. */
export async function play(level: Level, query: Query): Promise<View> {
  engine ??= newSearchEngine();
  const { played, problem } = await engine
    .call({ bug: "", runs: 0, play: { level, query } })
    .catch((error) => {
      engine = undefined;
      throw error;
    });
  if (!played) throw new InvalidMoves(problem);
  return played;
}

/** The engine's responses, so that an undo needs none. */
const responses = new WeakMap<Run, Map<string, View>>();

const queryOf = ({ moves, source }: Place): Query => ({
  moves: [...moves],
  isReplay: source === "replay" && moves.length > 0,
});

function findView(run: Run, query: Query): View | undefined {
  const known = run.views.find(({ moves = [] }) => String(moves) === String(query.moves));
  return known?.view ?? responses.get(run)?.get(JSON.stringify(query));
}

/**
 * Returns `wanted` and its view. Until that has arrived, it returns the last place that had one. `onInvalid` is called
 * if the moves are from another version of the lesson.
 */
export function useView(page: Page, wanted: Place, onInvalid: () => void) {
  const run = runOf(page, wanted);
  const query = queryOf(wanted);
  const view = findView(run, query);
  const [problem, setProblem] = useState("");
  const [attempts, setAttempts] = useState(0);
  const [, setResponse] = useState<View>();

  const [last] = useState(() => ({
    place: { ...wanted, phase: "run", moves: [] } as Place,
    view: run.views[0]?.view as View,
  }));
  if (view) Object.assign(last, { place: wanted, view });

  // The first tap should not have to wait for the download, or for the opening.
  useEffect(() => {
    if (run.level) play(run.level, { moves: [] }).catch(() => {}); // the next move reports a failure
  }, [run]);

  useLayoutEffect(() => {
    setProblem("");
    if (view || !run.level) return;

    let isWanted = true;
    const onResponse = (response: View) => {
      responses.set(run, (responses.get(run) ?? new Map()).set(JSON.stringify(query), response));
      setResponse(response);
    };
    const onError = (error: Error) => {
      if (isWanted && error instanceof InvalidMoves) onInvalid();
      else if (isWanted) setProblem(error.message);
    };
    play(run.level, query).then(onResponse, onError);
    return () => {
      isWanted = false;
    };
  }, [wanted, attempts]);

  return { ...last, isPending: !view, problem, tryAgain: () => setAttempts(attempts + 1) };
}
