import { signal } from "@preact/signals";
import { restoreTabs, savedTabs } from "./active-tabs";
import { spaceTimeWindow, updateViewOptions, viewOptions } from "./view-options";

/** The member that receives the commands of the console, 0 for the leader. */
export const consoleMember = signal(0);

/** The user's selections in the lab, to be restored after a reload. */
export type ViewState = Record<string, unknown>;

/** Returns the current selection of tabs, members and zoom level, for autosave. */
export function captureViewState(): ViewState {
  return {
    ...viewOptions.value,
    ...savedTabs(),
    consoleMember: consoleMember.value,
    past: spaceTimeWindow.value,
  };
}

/** Restores a saved view state, ignoring missing and invalid values. */
export function restoreViewState(saved: ViewState): void {
  restoreTabs(saved);

  const number = (name: string) =>
    Number.isSafeInteger(saved[name]) ? Math.max(0, saved[name] as number) : 0;
  updateViewOptions({ member: number("member"), revision: number("revision"), inspect: number("inspect") });
  consoleMember.value = number("consoleMember") || consoleMember.value;
  spaceTimeWindow.value = number("past") || spaceTimeWindow.value;
}
