import { useEffect } from "preact/hooks";
import { presenter, screenBlanked, togglePresenter } from "../shared/theme";
import type { LessonRun } from "./run";

/**
 * Handles a key, and reports whether it has a meaning. Page Up and Page Down, which slide remotes send, have
 * one only in the presenter theme.
 */
function handleKey(key: string, run: LessonRun): boolean {
  if (key.startsWith("Page") && !presenter.value) return false;
  if (run.onKey?.(key)) return true;
  if (key === "ArrowLeft" || key === "PageUp") void run.undo();
  else if (key === "p") togglePresenter();
  else if (key === "b" || key === ".") screenBlanked.value = !screenBlanked.value;
  else return false;
  return true;
}

/** Installs the lesson's keyboard shortcuts. Keys that the focused element handles are ignored. */
export function useShortcuts(run: LessonRun | null): void {
  useEffect(() => {
    if (!run) return;
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
      const consumers = event.key === " " ? "button, a, summary, input, textarea" : "input, textarea";
      if (!(event.target as Element).closest?.(consumers) && handleKey(event.key, run))
        event.preventDefault();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [run]);
}
