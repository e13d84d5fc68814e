import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Hint } from "../../engine/level";
import type { Cluster } from "../../engine/play";
import type { Page } from "../../engine/raft-page";
import { prefersReducedMotion } from "../../shared/motion";
import { presenter } from "../../shared/theme";
import { markCompleted, saveAttack } from "../progress";
import type { SavedPlace } from "../saved-place";
import type { LessonText } from "../text-types";
import { describeMove } from "./moves";
import {
  formatPlace,
  openingOf,
  type Place,
  parsePlace,
  plannedMoves,
  resultOf,
  runOf,
  withMove,
  withoutMoves,
} from "./place";
import { endOf, usePlayback } from "./playback";
import { useHint, useView } from "./views";

export interface RaftLessonProps {
  text: LessonText;
  page: Page;
  initial?: Place;
  saved?: SavedPlace;
  /** A student's seed. In homework, the learner wins the dare without help, and hands in a link. */
  homework?: number;
}

/** How the learner has come to a place. */
interface Visit {
  place: Place;
  /** The picture before the last move, if that has just been made. */
  start?: Cluster | undefined;
  previous?: Visit | undefined;
  /** Whether a replay has continued beyond the message on which its rule decides. */
  isPastDecision?: boolean;
  /** Whether a replay makes its next move by itself. It does not after going back. */
  isRunning?: boolean;
  /** The hint that has been asked for here: the level's question, or the result of a search. */
  asked?: "question" | "search";
}

/** The time between two moves of a replay, in milliseconds. */
const replayPauseMs = 900;

/** Follows the learner through a lesson, and returns what to show and the ways to go on. */
export function useLesson({ text, page, initial, saved, homework = 0 }: RaftLessonProps) {
  const [visit, setVisit] = useState<Visit>({ place: initial ?? openingOf(page) });
  const [askedRun, setAskedRun] = useState(-1);
  const enter = (next: Visit) => {
    setVisit(next);
    if (next.place.phase === "named") markCompleted(text.name);
    saved?.shelf?.save(formatPlace(next.place), formatPlace(visit.place));
  };

  const { place, view, isPending, ...engine } = useView(page, visit.place, () =>
    setVisit({ place: openingOf(page) }),
  );
  const run = runOf(page, place);
  const go = (to: Place) => {
    const isSameRun = to.phase === "run" && place.phase === "run" && to.run === place.run;
    const isMove = isSameRun && to.moves.length === place.moves.length + 1;
    // The learner's own moves are taken back by undoing them.
    const isOwn = isSameRun && to.source === "you" && place.source === "you";
    const start = isMove ? endOf(view.turn.beats) : undefined;
    enter({ place: to, start, previous: isOwn ? visit.previous : visit, isRunning: true });
  };

  // A replay stops after the beat in which its rule decides.
  const decision = place.phase === "run" ? view.decision : undefined;
  const isAtDecision = decision !== undefined && !visit.isPastDecision && !isPending;
  const cut = decision ? decision.beat + 1 : 0;
  const firstBeat = isAtDecision || cut === view.turn.beats.length ? 0 : cut;
  const beats = useMemo(
    () => view.turn.beats.slice(firstBeat, isAtDecision ? cut : undefined),
    [view, firstBeat, isAtDecision, cut],
  );
  const playback = usePlayback(beats, isPending ? undefined : visit.start);

  // The result, and the next move, wait until the messages have arrived.
  const isStill = !playback.isPlaying && !isPending;
  const planned = plannedMoves(page, place, view);
  const result = isStill && !isAtDecision ? resultOf(page, place, view) : undefined;
  const advance = () => {
    if (playback.isPlaying) playback.skip();
    else if (isAtDecision)
      setVisit({
        ...visit,
        start: cut < view.turn.beats.length ? endOf(beats) : undefined,
        isPastDecision: true,
      });
    else if (planned[0] && !isPending) go(withMove(place, planned[0]));
  };

  const isAutomatic =
    place.source === "replay" && visit.isRunning && !presenter.value && !prefersReducedMotion;
  useLayoutEffect(() => {
    if (!isAutomatic || !isStill || isAtDecision) return;
    const timer = setTimeout(advance, replayPauseMs);
    return () => clearTimeout(timer);
  }, [visit, isAutomatic, isStill, isAtDecision]);

  const isOwnTurn = place.phase === "run" && place.source === "you" && !view.win;
  const mayBeLost = place.moves.length > 0 && !run.holds && !homework;
  const found = useHint(run, place, isOwnTurn && !isPending && (mayBeLost || visit.asked === "search"));
  const askForHint = () => {
    playback.skip();
    setVisit({ ...visit, asked: askedRun === place.run ? "search" : "question" });
    setAskedRun(place.run);
  };

  useLayoutEffect(() => {
    // A restored place isn't running, and mustn't replace a newer attack.
    if (!view.win || !visit.isRunning || place.run > 0 || place.source !== "you") return;
    // With the mark, solved homework differs from what's on the screen, so playing on won't replace it.
    if (homework) saved?.shelf?.save(formatPlace({ ...place, isSolved: true }), formatPlace(place));
    else
      saveAttack(text.name, [
        ...place.moves.map((move) => `${describeMove(move, page, run.level)}.`),
        view.win.text,
      ]);
  }, [view, place]);

  // A move that waits for the engine can be taken back too.
  const wanted = visit.place;
  const undo =
    wanted.phase === "run" && wanted.moves.length > 0
      ? (count = 1) => enter({ place: withoutMoves(wanted, count), previous: visit.previous })
      : undefined;
  const { previous } = visit;
  const leave = previous && (() => enter({ place: previous.place, previous: previous.previous }));

  return {
    ...playback,
    ...engine,
    finishedBeats: firstBeat + playback.finishedBeats,
    text,
    page,
    homework,
    /** The moves of the homework that the student has solved last, if any. */
    solution: homework ? savedSolution(page, saved) : undefined,
    place,
    run,
    view,
    planned,
    result,
    /** The move that waits for the engine, or "". */
    pendingMove: isPending ? (visit.place.moves[place.moves.length] ?? "") : "",
    isPending,
    /** Whether the learner can make a move. That never waits for an animation. */
    isOwnTurn,
    decision: isAtDecision && isStill ? decision : undefined,
    isAtDecision,
    /** What the learner has asked for, or else the news that no win was found from here. */
    hint: chooseHint(visit.asked, found),
    hasAsked: askedRun === place.run,
    go,
    advance,
    askForHint,
    undo,
    back: wanted.source === "you" ? (undo ?? leave) : (leave ?? undo),
  };
}

function savedSolution(page: Page, saved: SavedPlace | undefined): readonly string[] | undefined {
  const places = saved?.shelf?.watch().map(({ text }) => parsePlace(page, new URLSearchParams(text)));
  return places?.find((place) => place.isSolved)?.moves;
}

function chooseHint(
  asked: Visit["asked"],
  found: ReturnType<typeof useHint>,
): Hint | "question" | "searching" | undefined {
  if (asked === "question" || found === "failed") return asked && "question";
  if (asked === "search") return found ?? "searching";
  return found?.undo ? found : undefined;
}

export type Lesson = ReturnType<typeof useLesson>;
