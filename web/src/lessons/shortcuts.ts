import { useEffect } from "preact/hooks";
import { presenter, screenBlanked, togglePresenter } from "../shared/theme";
import type { LessonRun } from "./run";

/**
 * Returns the lesson's keyboard shortcut handler for `key`, if any. Page Up and Page Down, which slide
 * remotes send, are handled only in the presenter theme (for projectors).
 */
function handlerFor(key: string, run: LessonRun): (() => void) | undefined {
  switch (key) {
    case "ArrowRight":
      return () => void run.next();
    case "ArrowLeft":
      return () => void run.back();
    case "PageDown":
      return presenter.value ? () => void run.next() : undefined;
    case "PageUp":
      return presenter.value ? () => void run.back() : undefined;
    case " ":
      return () => {
        run.paused.value = !run.paused.value;
      };
    case "p":
      return togglePresenter;
    case "b":
    case ".":
      return () => {
        screenBlanked.value = !screenBlanked.value;
      };
  }
  return undefined;
}

/** Installs the lesson's keyboard shortcuts. Keys that the focused element handles are ignored. */
export function useShortcuts(run: LessonRun | null): void {
  useEffect(() => {
    if (!run) return;
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
      const consumers = event.key === " " ? "button, a, summary, input, [role=button]" : "input";
      if ((event.target as Element).closest?.(consumers)) return;
      const action = handlerFor(event.key, run);
      if (!action) return;
      event.preventDefault();
      action();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [run]);
}
