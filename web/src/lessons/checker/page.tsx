import { useState } from "preact/hooks";
import type { Puzzle } from "../../engine/checker-page";
import { EmbedButton } from "../../shared/embed-button";
import { pageUrl } from "../../shared/site";
import { casTrack, formatPosition, checkerLesson as lesson } from "../course";
import { Frame, Hint, hintAction, primaryAction, undoAction } from "../frame";
import { markCompleted } from "../progress";
import { type SavedPlace, SavedPlaces } from "../saved-place";
import { Strip } from "../strip";
import { Board, Recap } from "./board";
import {
  type Dot,
  dotsOf,
  fits,
  formatPlace,
  type Move,
  type Place,
  page,
  parsePlace,
  toneOf,
} from "./place";
import { Names, texts } from "./texts";

/** Be the checker: explain each history with a linearization point in every bar, or say that none can. */
export function CheckerLesson({ saved }: { saved?: SavedPlace }) {
  const { place, drag, setDrag, hints, askForHint, go, open } = usePlace(saved);
  const state = formatPlace(place);
  const frame = {
    position: formatPosition(casTrack, lesson),
    controls: <EmbedButton key={state} title={lesson.title} label="Embed" state={state} />,
    strip: <Strip track={casTrack} current={lesson} isSolved={place.isFinished} />,
    changes: [place, hints],
  };

  const puzzle = page.puzzles[place.puzzle];
  if (!puzzle) {
    const openLab = () => location.assign(pageUrl("lab", `${page.link}&at=4.1s`));
    return (
      <Frame
        {...frame}
        title="You just invented linearizability"
        actions={[primaryAction("See “Old news” in the lab", openLab)]}
        keySentence={["You and porcupine agree on all six.", "good"]}
        figure={<Recap onPick={open} />}
        stageClass="h-finished"
        attention="start"
      >
        <p class="story-rule kept">
          <small class="h-wide">Your rule</small> {lesson.rule}
        </p>
        <Names />
        <SavedPlaces saved={saved} shown={formatPlace(place)} />
      </Frame>
    );
  }

  const { moves, hasClaimed } = place;
  const placed = dotsOf(puzzle, moves);
  const dots = drag ? dotsOf(puzzle, [...moves, drag]) : placed;
  const isSolved = puzzle.linearizable ? fits(placed) && fits(dots) : hasClaimed;
  const success = puzzle.linearizable
    ? "Your order explains every response."
    : "No order fits. You caught the store lying.";

  const setMoves = (to: Move[]) => go({ moves: to, hasClaimed: hasClaimed && isSolved });
  const move = ([op, time]: Move) => {
    const hasMoved = placed.some((dot) => dot.op === op && dot.time !== time);
    if (hasMoved) setMoves([...moves, [op, time]]);
  };
  const undo = moves.length > 0 ? () => setMoves(moves.slice(0, -1)) : undefined;
  const claim = { label: "No order fits", press: () => go({ hasClaimed: true }) };
  const isLast = place.isFinished || place.puzzle === texts.length - 1;
  const next = primaryAction(isLast ? "See all six" : "Next puzzle", () =>
    open(isLast ? texts.length : place.puzzle + 1),
  );

  return (
    <Frame
      {...frame}
      title={lesson.title}
      // The way on is not in the place of the claim, or a double click would answer the next puzzle.
      actions={
        isSolved
          ? [next, undoAction(undo)]
          : [undoAction(undo), hintAction(hints < 2 ? askForHint : undefined, hints > 0), claim]
      }
      back={undo}
      keySentence={isSolved ? [success, "good"] : ["Can your dots explain every response?", ""]}
      figure={<Board key={place.puzzle} puzzle={puzzle} dots={dots} onDrag={setDrag} onMove={move} />}
      stageClass={`h-puzzle ${moves.length === 0 ? "h-untouched" : ""}`}
      attention={isSolved || hasClaimed || hints > 0 ? "end" : "start"}
    >
      <Story puzzle={puzzle} place={place} dots={dots} hints={hints} isSolved={isSolved} />
      <SavedPlaces saved={saved} shown={formatPlace(place)} />
    </Frame>
  );
}

/** Holds the learner's place, and what is not saved with it: a drag in progress, and the number of hints. */
function usePlace(saved: SavedPlace | undefined) {
  const [place, setPlace] = useState(() => parsePlace(saved?.params ?? new URLSearchParams()));
  const [drag, setDrag] = useState<Move | undefined>(undefined);
  const [hints, setHints] = useState(0);

  const go = (change: Partial<Place>) => {
    setPlace({ ...place, ...change });
    saved?.shelf?.save(formatPlace({ ...place, ...change }), formatPlace(place));
  };
  const open = (puzzle: number) => {
    const isFinished = place.isFinished || puzzle === texts.length;
    if (isFinished) markCompleted(lesson.name);
    setHints(0);
    setDrag(undefined);
    go({ puzzle, moves: [], hasClaimed: false, isFinished });
  };
  return { place, drag, setDrag, hints, askForHint: () => setHints(hints + 1), go, open };
}

/** On a phone, a hint or the result takes the place of the text with the class h-wide. */
function Story(props: { puzzle: Puzzle; place: Place; dots: Dot[]; hints: number; isSolved: boolean }) {
  const { puzzle, place, dots, hints, isSolved } = props;
  const text = texts[place.puzzle];
  const hasNote = isSolved || hints > 0 || place.hasClaimed;
  return (
    <>
      <h2 class="h-title">
        {text?.title}{" "}
        <span class="soft">
          · {place.puzzle + 1} of {texts.length}
        </span>
      </h2>
      {place.puzzle === 0 && (
        <p class="h-wide">Can you trust the store? All you know is what Ann and Bob saw.</p>
      )}
      <p class={hasNote ? "h-wide" : ""}>{text?.about}</p>
      <ol class={`story-steps h-order ${isSolved ? "h-wide" : ""}`}>
        {dots.map((dot) => (
          <li key={dot.op} class={toneOf(dot)}>
            {dot.text}
          </li>
        ))}
      </ol>
      {isSolved && <p>{text?.moral}</p>}
      {isSolved && (
        <p class="story-rule kept">
          <small class="h-wide">A program tried the same puzzle</small> Porcupine, a checker, agrees:{" "}
          {puzzle.linearizable ? "an" : "no"} order fits.
        </p>
      )}
      {hasNote && !isSolved && (
        <Hint>
          {place.hasClaimed && <b>One order does fit. </b>}
          {hints === 0
            ? "Move the dots until all are green."
            : hints === 1
              ? text?.hint
              : formatSolution(puzzle)}
        </Hint>
      )}
    </>
  );
}

function formatSolution({ orders }: Puzzle): string {
  const steps = orders.find(fits)?.map((effect) => effect.text);
  return steps ? `Try: ${steps.join(" ")}` : "Wherever the dots go, one stays red, so no order fits.";
}
