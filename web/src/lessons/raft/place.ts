import type { Page } from "../../engine/raft-page";

/** Where the learner is in a Raft lesson. */
export interface Place {
  /** The loop of a lesson: make the moves, choose a fix, and learn its name. Free moves are the learner's own. */
  phase: "play" | "choose" | "named" | "free";
  /** An index into Page.runs. While choosing, it is the selected fix. */
  run: number;
  /** How many of the lesson's moves have been made. */
  step: number;
  /** The fixes that have failed. */
  tried: readonly number[];
  moves: readonly string[];
}

export const opening: Place = { phase: "play", run: 0, step: 0, tried: [], moves: [] };

/** Returns where the main button leads, or undefined if it leaves the lesson. */
export function placeAfter(page: Page, place: Place): Place | undefined {
  const { phase, run, step } = place;
  if (phase === "free" && run === 0) return { ...place, phase: "play", moves: [] };
  if (phase === "choose") return { ...place, phase: "play", step: 0 };
  if (phase !== "play") return undefined;
  if (step < page.moves.length) return { ...place, step: step + 1 };
  if (page.runs[run]?.isRemedy) return { ...place, phase: "named" };

  const tried = [...new Set([...place.tried, run])];
  return {
    ...place,
    phase: "choose",
    tried,
    run: page.runs.findIndex((_, i) => i > 0 && !tried.includes(i)),
  };
}

/** Returns where Back leads, or undefined at the opening. */
export function placeBefore(page: Page, place: Place): Place | undefined {
  const { phase, run, step, moves } = place;
  if (moves.length > 0) return { ...place, moves: moves.slice(0, -1) };
  if (phase === "free") return { ...place, phase: run === 0 ? "play" : "named" };
  if (phase === "named") return { ...place, phase: "play" };
  if (phase === "choose") return { ...place, phase: "play", run: 0 };
  if (step > 0) return { ...place, step: step - 1 };
  return run === 0 ? undefined : { ...place, phase: "choose", step: page.moves.length };
}

/** Returns a place as the parameters of a link. */
export function formatPlace({ phase, run, step, tried, moves }: Place): string {
  const params = new URLSearchParams({ phase, run: String(run), step: String(step), tried: tried.join("") });
  for (const move of moves) params.append("move", move);
  return String(params);
}

/** Reads what formatPlace has written, perhaps for another version of the lesson. Anything else is the opening. */
export function parsePlace(page: Page, params: URLSearchParams): Place {
  const [phase, run, step] = [params.get("phase"), Number(params.get("run")), Number(params.get("step"))];
  const isOver = step === page.moves.length;
  const isSolved = isOver && page.runs[run]?.isRemedy;
  const isValid =
    phase === "play" ||
    (phase === "choose" && isOver && run > 0) ||
    (phase === "named" && isSolved) ||
    (phase === "free" && (isSolved || run + step === 0));
  if (!isValid || !page.runs[run]?.steps[step]) return opening;

  const tried = [...(params.get("tried") ?? "")].map(Number).filter((i) => page.runs[i]?.isRemedy === false);
  return { phase, run, step, tried, moves: phase === "free" ? params.getAll("move") : [] } as Place;
}
