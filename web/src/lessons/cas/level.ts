import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Mistake } from "../../engine/answer";
import type { Page, View } from "../../engine/exercise";
import { callTasks } from "../../engine/tasks";
import { markCompleted } from "../progress";
import type { SavedPlace } from "../saved-place";
import { answerOf, choicesOf, formatPlace, openingOf, type Place, parsePlace, queryOf } from "./place";

export interface LevelProps {
  /** The name of the page, such as cas-2-fresh-milk or exercise-counter. */
  name: string;
  page: Page;
  saved?: SavedPlace;
}

/** A place, and the engine's view of it. They change together, so that no verdict stands beside another fix. */
interface Shown {
  place: Place;
  /** It is undefined until the engine has been needed. */
  view?: View | undefined;
  mistakes?: Mistake[] | undefined;
  problem?: string | undefined;
  hasHint?: boolean;
}

/** Follows the learner through a level or an exercise, and returns what to show and the ways to continue. */
export function useLevel({ name, page, saved }: LevelProps) {
  const { text } = page;
  const [restored] = useState(() => (saved ? parsePlace(text, saved.params) : openingOf(text)));
  const [shown, setShown] = useState<Shown>({
    place: { ...restored, phase: openingOf(text).phase, moves: [], checked: undefined },
  });
  const [progress, setProgress] = useState("");
  const [hintCount, setHintCount] = useState(0);
  /** The place that waits for the engine. A response for any other one is ignored. */
  const pending = useRef<Place | undefined>(undefined);
  const [, setWaiting] = useState<Place>(); // a change of the ref alone would not be rendered
  const { place, view } = shown;

  /** The place on the screen, which an earlier render's callback may ask for. */
  const onScreen = useRef(place);
  const show = (next: Shown, isRestoring = false) => {
    pending.current = undefined;
    setShown(next);
    setProgress("");
    // If the engine has failed, a reload should try the saved place again.
    if (!next.problem && !isRestoring)
      saved?.shelf?.save(formatPlace(next.place), formatPlace(onScreen.current));
    onScreen.current = next.place;
    if (next.place.phase === "named") markCompleted(name);
  };

  /** Returns the view of a place. If there is none, it shows why, unless the learner has moved on. */
  const request = async (to: Place): Promise<View | undefined> => {
    pending.current = to;
    setWaiting(to);
    for (;;) {
      const { response, problem } = await callTasks({ source: page.source, query: queryOf(to) });
      if (pending.current !== to) return undefined;
      if (response?.view) return response.view;
      if (!response?.progress) {
        show({ place, view, problem, mistakes: response?.mistakes }, to === restored);
        return undefined;
      }
      setProgress(response.progress);
    }
  };

  const go = async (to: Place) => {
    const next = await request(to);
    if (!next) return;
    // A stored or linked place may claim more than the engine confirms.
    const phase = to.phase === "named" && next.result.status !== "passed" ? "attack" : to.phase;
    show({ place: { ...to, phase, moves: next.moves ?? [] }, view: next }, to === restored);
  };

  /** Checks the fix. If it holds, it faces the learner's own attack. If not, the search makes its first move. */
  const submit = async () => {
    const to: Place = { ...place, phase: "attack", checked: answerOf(place), moves: [] };
    const start = await request(to);
    if (!start) return;
    const broken =
      start.counterexample && !place.isTyping ? [...place.broken, String(place.picks)] : place.broken;
    await go({ ...to, broken, moves: start.counterexample?.slice(0, 1) ?? place.winningMoves });
  };

  useLayoutEffect(() => {
    // Either call starts the download, so that the first tap does not have to wait for it.
    if (text.dare || restored.checked) void go(restored);
    else void callTasks({ source: page.source });
    return () => {
      pending.current = undefined;
    };
  }, []);

  // Taps may be faster than the engine, so they continue from the place that waits for it.
  const withMoves = (change: (moves: readonly string[]) => readonly string[]) => {
    // Until a saved place is shown, a tap refers to the opening.
    const from = (pending.current !== restored && pending.current) || place;
    void go({ ...from, moves: change(from.moves) });
  };
  const canUndo = place.moves.length > 0;
  const holds = place.phase !== "repair" && view?.result.status === "passed";

  return {
    ...shown,
    name,
    page,
    text,
    figure: view?.figure ?? page.opening,
    pending: pending.current,
    progress,
    holds,
    /** Whether the learner makes the moves. */
    isOwnTurn: !view?.harm && (place.phase === "dare" || (place.phase === "attack" && holds)),
    hintCount,
    askForHint: () => {
      setHintCount(hintCount + 1);
      setShown({ ...shown, hasHint: true });
    },
    go: (change: Partial<Place>) => void go({ ...place, ...change }),
    /** Makes a change that leaves the figure as it is. It cancels a search. */
    edit: (change: Partial<Place>) => show({ place: { ...place, ...change }, view }),
    /** It is undefined while a choice is open. */
    submit: choicesOf(text, place).every(([i]) => place.picks[i]) ? () => void submit() : undefined,
    move: (move: string) => withMoves((moves) => [...moves, move]),
    undo: canUndo ? (count = 1) => withMoves((moves) => moves.slice(0, -count)) : undefined,
  };
}

export type Level = ReturnType<typeof useLevel>;

/** Returns the move that a hint points at. The task's own hints come first. */
export function hintedMove({ text, place, view, hasHint, hintCount }: Level): string | undefined {
  const isDue = place.phase === "dare" && hasHint && hintCount > (text.hints?.length ?? 0);
  return isDue ? view?.counterexample?.[0] : undefined;
}
