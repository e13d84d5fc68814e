import type { CheckerPage, Effect, Puzzle, PuzzleOp } from "../../engine/checker-page";

/** teach/internal/lessonsgen writes this file during the build. */
export const [page] = Object.values(
  import.meta.glob("../../../engine/lessons/checker/page.json", { import: "default", eager: true }),
) as [CheckerPage];

/** The learner has put the dot of an operation at a time. */
export type Move = [op: number, time: number];

/** Where the learner is in the lesson. */
export interface Place {
  /** The index of the puzzle. The recap comes after the last. */
  puzzle: number;
  moves: Move[];
  /** Whether the learner has said that no order fits. The next move withdraws a wrong claim. */
  hasClaimed: boolean;
  /** Whether the learner has reached the recap, from which each puzzle can be opened again. */
  isFinished: boolean;
}

export const formatPlace = ({ puzzle, moves, hasClaimed, isFinished }: Place) =>
  `puzzle=${puzzle}&moves=${moves.map((move) => move.join("-"))}&claimed=${hasClaimed}&finished=${isFinished}`;

/** Ignores whatever is malformed. */
export function parsePlace(params: URLSearchParams): Place {
  const puzzle = Number(params.get("puzzle"));
  const moves = [...(params.get("moves") ?? "").matchAll(/(\d)-(\d+)/g)];
  return {
    puzzle: puzzle in page.puzzles || puzzle === page.puzzles.length ? puzzle : 0,
    moves: moves.map(([, op, time]) => [Number(op), Number(time)]),
    hasClaimed: params.get("claimed") === "true",
    isFinished: params.get("finished") === "true",
  };
}

/** Keeps a dot clear of its bar's ends, so that two dots in a lane never cover each other. */
export const clampToBar = (op: PuzzleOp, time: number) =>
  Math.max(op.from + 4, Math.min(op.to - 4, Math.round(time)));

export type Dot = Effect & { time: number };

/**
 * How long a client appears to wait before its timeout, on the time axis from 0 to 100. Its bar continues to 100,
 * because the operation may take effect later. checker.css draws the wait as the first 28% of that bar, which is
 * about the same for an operation that starts early.
 */
const timeoutWait = 28;

/** Returns the dots from left to right, with what happens in that order. */
export function dotsOf({ ops, orders }: Puzzle, moves: Move[]): Dot[] {
  const moved = new Map(moves);
  // A dot starts in the middle of the time for which its client has waited.
  const start = (op: PuzzleOp) => (op.unknown ? op.from + timeoutWait / 2 : (op.from + op.to) / 2);
  const times = ops.map((op, i) => clampToBar(op, moved.get(i) ?? start(op)));

  // The page has no model of the store. Instead, the puzzle lists each order that real time allows, with its effects.
  // Dots stay on their bars, so their times ascend in one of these orders. If dots tie, the first such order counts.
  const candidates = orders.map((order) =>
    order.map((effect) => ({ ...effect, time: times[effect.op] ?? 0 })),
  );
  return candidates.find((dots) => dots.every((dot, i) => dot.time >= (dots[i - 1]?.time ?? 0))) ?? [];
}

export const fits = (order: Effect[]) => order.every((effect) => !effect.mismatch);

export const toneOf = (effect: Effect) => (effect.mismatch ? "h-bad" : "h-good");
