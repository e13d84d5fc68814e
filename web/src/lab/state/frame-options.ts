import { signal } from "@preact/signals";
import type { ViewOptions } from "../../engine/types";
import { millisecond } from "../../shared/time";
import { openTab, selectTab } from "./active-tabs";
import { fold } from "./collapsed-panels";

/** Selects the optional data that the engine includes in frames. */
export const look = signal<Omit<ViewOptions, "until">>({ member: 0, revision: 0, inspect: 0, window: 0 });

/** Updates some frame options. Subscribers are only notified if a value changes. */
export function lookAt(change: Partial<typeof look.value>): void {
  const next = { ...look.peek(), ...change };
  const same = (Object.keys(next) as (keyof typeof next)[]).every((key) => next[key] === look.peek()[key]);
  if (!same) look.value = next;
}

/** Shows the variables of a member, or its disk if that tab is open; 0 for the leader. */
export function inspect(member: number): void {
  if (openTab("inspector") === "logs") selectTab("inspector", "state");
  fold("inspector", false);
  lookAt({ inspect: member });
}

/** How much time the space-time diagram shows, in simulated nanoseconds. */
export const past = signal(100 * millisecond);
