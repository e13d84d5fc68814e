import type { Answer, Line } from "../../engine/answer";
import type { Query, Text } from "../../engine/exercise";

const phases = ["dare", "repair", "attack", "named"] as const;

/** Where the learner is in a level or an exercise. */
export interface Place {
  /** Break the program, repair it, watch the search attack the repair, and learn its name. */
  phase: (typeof phases)[number];
  /** The figure shows these moves, under the fix that was last checked, or else under the broken program. */
  moves: readonly string[];
  checked?: Answer | undefined;
  /** The moves with which the learner has won the dare. */
  winningMoves: readonly string[];
  /** The fix that is being edited: an option's label or "" for each choice, and the lines of "Type it". */
  picks: readonly string[];
  typed: readonly Line[];
  isTyping: boolean;
  /** The combinations of options that have failed, as strings. */
  broken: readonly string[];
}

export function openingOf(text: Text): Place {
  const picks = (text.choices ?? []).map(() => "");
  const phase = text.dare ? "dare" : "repair";
  const place: Place = { phase, moves: [], winningMoves: [], picks, typed: [], isTyping: false, broken: [] };
  return mustType(text) ? withTyping(text, place) : place;
}

/** Whether the task has a transaction for which it offers no options. */
export const mustType = ({ blanks, choices, given }: Text) =>
  !!blanks && !given && !choices?.some((choice) => choice.fillsBlank);

/** Switches to "Type it". Unless the learner has typed before, the lines are those of the chosen options. */
export function withTyping(text: Text, place: Place): Place {
  const picked = (text.choices ?? []).flatMap(
    ({ options }, i) => options.find(({ label }) => label === place.picks[i])?.lines ?? [],
  );
  const lines = place.typed.length > 0 ? place.typed : [...(text.given ?? []), ...picked];

  // Each part of each transaction has at least one line to type into.
  const typed = (text.blanks ?? []).flatMap(({ name: blank }) =>
    ["if", "then", "else"].flatMap((part) => {
      const found = lines.filter((line) => line.blank === blank && line.part === part);
      return found.length > 0 ? found : [{ blank, part, text: "" }];
    }),
  );
  return { ...place, typed, isTyping: true };
}

/** Switches to the options. Lines that the learner has not changed are dropped, so that they follow later picks. */
export function withoutTyping(text: Text, place: Place): Place {
  const fresh = { ...place, typed: [] };
  const isUnchanged = JSON.stringify(withTyping(text, fresh).typed) === JSON.stringify(place.typed);
  return { ...(isUnchanged ? fresh : place), isTyping: false };
}

/** Returns the choices that the fix consists of, with their indexes. Typing takes the place of some. */
export const choicesOf = (text: Text, { isTyping }: Place) =>
  [...(text.choices ?? []).entries()].filter(([, choice]) => !isTyping || !choice.fillsBlank);

export const answerOf = ({ picks, typed, isTyping }: Place): Answer => ({
  picks: [...picks],
  ...(isTyping && { typed: [...typed] }),
});

export const queryOf = ({ phase, moves, checked }: Place): Query => ({
  moves: [...moves],
  finish: phase === "named",
  ...(checked && { answer: checked }),
});

/** Returns a place as the parameters of a link. */
export const formatPlace = (place: Place) => String(new URLSearchParams({ place: JSON.stringify(place) }));

/** Reads what formatPlace has written. Anything else is the opening. The engine validates the moves and the fix. */
export function parsePlace(text: Text, params: URLSearchParams): Place {
  const opening = openingOf(text);
  try {
    const place: Place = JSON.parse(params.get("place") ?? "");
    const lists = [
      place.moves,
      place.winningMoves,
      place.picks,
      place.broken,
      place.typed.map((line) => line.text),
    ];
    const isValid =
      lists.every((list) => list.every((item) => typeof item === "string")) &&
      place.picks.length === opening.picks.length &&
      phases.includes(place.phase) &&
      (place.phase === "repair" ||
        JSON.stringify(place.checked) ===
          JSON.stringify(place.phase === "dare" ? undefined : answerOf(place)));
    if (isValid) return place.isTyping ? withTyping(text, place) : place;
  } catch {
    // It has another shape.
  }
  return opening;
}
