// Where the page gets the view of a place: from the views that were computed with the site, or else from the engine.
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import recording from "../../../engine/recordings/lesson.json?url&no-inline";
import type { Hint, Level, Query, View } from "../../engine/level";
import { loadRecording } from "../../engine/load";
import { levelCommand } from "../../engine/opening";
import type { Page, Run } from "../../engine/raft-page";
import { RecordedEngine } from "../../engine/recorded";
import { newSearchEngine, type SearchEngine } from "../../engine/search";
import { type Place, runOf } from "./place";

/** Hints have an engine of their own, so that no tap waits for a search. */
const engines = new Map<"moves" | "hints", SearchEngine>();

/** The level does not know one of the moves. */
class InvalidMoves extends Error {}

/** Lesson 1 is the only one without faults. It's a visitor's first, so its first moves are recorded. */
const isFirstLevel = (level: Level) => !level.features;

const startEngine = (isRecorded: boolean): SearchEngine =>
  isRecorded ? new RecordedEngine(newSearchEngine(), loadRecording(recording)) : newSearchEngine();

/** Sends a query to the engine, which it starts if necessary. */
async function play(level: Level, query: Query): Promise<View> {
  const purpose = query.wantsHint ? "hints" : "moves";
  const engine = engines.get(purpose) ?? startEngine(purpose === "moves" && isFirstLevel(level));
  engines.set(purpose, engine);
  const { played, problem } = await engine.call(levelCommand(level, query)).catch((error) => {
    engines.delete(purpose);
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

function findView(run: Run, query: Query, key: string): View | undefined {
  const known = run.views.find(({ moves = [] }) => String(moves) === String(query.moves));
  return known?.view ?? responses.get(run)?.get(key);
}

/**
 * Returns `wanted` and its view. Until that has arrived, it returns the last place that had one. `onInvalid` is called
 * if the moves are from another version of the lesson.
 */
export function useView(page: Page, wanted: Place, onInvalid: () => void) {
  const run = runOf(page, wanted);
  const query = queryOf(wanted);
  const key = JSON.stringify([query, wanted.rival]);
  const view = findView(run, query, key);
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
    if (run.level) play(run.level, { moves: [], isReplay: false }).catch(() => {}); // the next move reports a failure
  }, [run]);

  useLayoutEffect(() => {
    setProblem("");
    if (view || !run.level) return;

    let isWanted = true;
    const onResponse = (response: View) => {
      responses.set(run, (responses.get(run) ?? new Map()).set(key, response));
      setResponse(response);
    };
    const onError = (error: Error) => {
      if (isWanted && error instanceof InvalidMoves) onInvalid();
      else if (isWanted) setProblem(error.message);
    };
    // A replay stops where its rule decides otherwise than the one that the attack has broken.
    const dare = page.runs[wanted.rival]?.level?.scenario ?? run.level.dare;
    play({ ...run.level, dare }, query).then(onResponse, onError);
    return () => {
      isWanted = false;
    };
  }, [wanted, attempts]);

  return { ...last, isPending: !view, problem, tryAgain: () => setAttempts(attempts + 1) };
}

/** The end of the last search for a hint. The next one waits for it, and is skipped if the learner has moved on. */
let lastSearch: Promise<unknown> = Promise.resolve();

/** Searches for a win in the background while `isWanted` is set. Returns "failed" if the engine has stopped. */
export function useHint({ level }: Run, { moves }: Place, isWanted: boolean): Hint | "failed" | undefined {
  const [found, setFound] = useState<{ moves: Place["moves"]; hint: Hint | "failed" | undefined }>();
  useEffect(() => {
    if (!isWanted || !level) return;

    let isCurrent = true;
    lastSearch = lastSearch.then(async () => {
      if (!isCurrent) return;
      const view = await play(level, { moves: [...moves], wantsHint: true }).catch(() => undefined);
      setFound({ moves, hint: view ? view.hint : "failed" });
    });
    return () => {
      isCurrent = false;
    };
  }, [level, moves, isWanted]);
  return isWanted && found?.moves === moves ? found.hint : undefined;
}
