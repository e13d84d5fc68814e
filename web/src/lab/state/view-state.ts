import { signal } from "@preact/signals";
import { restoreTabs, savedTabs } from "./active-tabs";
import { look, lookAt, past } from "./frame-options";
import { type Pane, panes } from "./tabs";

/** The visible pane on phones and in the presenter theme. */
export const pane = signal<Pane>("main");

/** The member that receives the commands of the console, 0 for the leader. */
export const consoleMember = signal(0);

/** The user's selections in the lab, to be restored after a reload. */
export type Choices = Record<string, unknown>;

export function choices(): Choices {
  return {
    ...look.value,
    ...savedTabs(),
    consoleMember: consoleMember.value,
    past: past.value,
    pane: pane.value,
  };
}

/** Restores a saved view state, ignoring missing and invalid values. */
export function choose(saved: Choices): void {
  restoreTabs(saved);
  if (typeof saved.pane === "string" && Object.hasOwn(panes, saved.pane)) pane.value = saved.pane as Pane;
  const number = (name: string) =>
    Number.isSafeInteger(saved[name]) ? Math.max(0, saved[name] as number) : 0;
  lookAt({ member: number("member"), revision: number("revision"), inspect: number("inspect") });
  consoleMember.value = number("consoleMember") || consoleMember.value;
  past.value = number("past") || past.value;
}
