// The buttons below a level's text, and what a slide remote does.
import { pageUrl } from "../../shared/site";
import { presenter } from "../../shared/theme";
import { casTrack, levelOf } from "../course";
import { type Action, hintAction, primaryAction, undoAction } from "../frame";
import type { Level } from "./level";
import { mustType, withoutTyping, withTyping } from "./place";

export function actionsOf(level: Level): Action[] {
  const { text, place, view, undo, go, edit } = level;
  const repair = () => edit({ phase: "repair" });
  const back: Action = { label: "Back", icon: "undo", press: backOf(level) };

  if (place.phase === "named") return [nextLessonAction(level), back];
  if (place.phase === "repair") return repairActions(level, back);
  if (place.phase === "dare") {
    if (view?.harm)
      return [
        primaryAction("Find a fix", () => edit({ phase: "repair", winningMoves: place.moves })),
        undoAction(undo),
      ];
    const again: Action = { label: "Try again", icon: "restart", press: () => go({ moves: [] }) };
    const hint = hintAction(level.askForHint, level.hintCount > 0);
    return [undoAction(undo, view?.undo), view?.undo ? again : hint];
  }

  const change: Action = { label: "Edit", press: repair };
  if (level.holds) {
    const keep = () => go({ phase: "named", moves: place.winningMoves });
    return [primaryAction(text.keep ? "Keep this rule" : "Finish", keep), undoAction(undo), change];
  }
  const [next, ...rest] = view?.counterexample ?? [];
  if (!next) return [primaryAction("Change my fix", repair), undoAction(undo)];

  // Unlike a tap, this does not build on a move that waits for the engine, which would leave the counterexample.
  const moves = [...place.moves, next];
  const label = `Show move ${moves.length} of ${moves.length + rest.length}`;
  return [primaryAction(label, () => go({ moves })), undoAction(undo), change];
}

function repairActions(level: Level, back: Action): Action[] {
  const { text, place, edit } = level;
  if (level.progress)
    return [primaryAction("Searching …", undefined), { label: "Stop", press: () => edit({}) }];

  const actions = [primaryAction("Attack my fix", level.submit)];
  if (text.blanks && !mustType(text)) {
    const toggle = () => edit((place.isTyping ? withoutTyping : withTyping)(text, place));
    actions.push({ label: place.isTyping ? "Tap it" : "Type it", press: toggle });
  }
  if (text.dare) return [...actions, back];

  const hasMoreHints = level.hintCount < (text.hints?.length ?? 0);
  return [...actions, hintAction(hasMoreHints ? level.askForHint : undefined, level.hintCount > 0)];
}

/** An exercise leads on to the level after the one that it practises. */
function nextLessonAction({ name }: Level): Action {
  const level = levelOf(name);
  const next = level && casTrack.entries[casTrack.entries.indexOf(level) + 1];
  const open = () => location.assign(pageUrl("lessons", next?.name));
  return primaryAction(next ? `Next: ${next.title}` : "All lessons", open);
}

export function backOf({ text, place, undo, go, edit }: Level): (() => void) | undefined {
  if (place.phase === "named") return () => go({ phase: "attack", moves: place.winningMoves });
  if (place.phase === "repair")
    return text.dare ? () => go({ phase: "dare", moves: place.winningMoves, checked: undefined }) : undefined;
  if (undo) return () => undo();
  return place.phase === "attack" ? () => edit({ phase: "repair" }) : undefined;
}

/** Returns what a lecturer's remote does where the learner would have to think: it attacks, and picks the fixes. */
export function presenterAction(level: Level): (() => void) | undefined {
  const { page, place, view, go, edit } = level;
  if (!presenter.value) return undefined;
  if (place.phase === "dare" && view && !view.harm) {
    const [next] = view.counterexample ?? [];
    return () => go({ moves: next ? [...place.moves, next] : [] });
  }

  const isBroken = (picks: readonly string[]) => place.broken.includes(String(picks));
  const picks = page.demo?.find((fix) => !isBroken(fix));
  const needsFix = place.phase === "repair" && !place.isTyping && (!level.submit || isBroken(place.picks));
  return needsFix && picks ? () => edit({ picks }) : undefined;
}
