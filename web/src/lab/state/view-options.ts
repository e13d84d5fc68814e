import { signal } from "@preact/signals";
import type { ViewOptions } from "../../engine/types";
import { millisecond } from "../../shared/time";
import { activeTab, selectTab } from "./active-tabs";

/** The members and the revision that the UI displays. They select which details the simulator sends. */
export const viewOptions = signal<Omit<ViewOptions, "until" | "window">>({
  member: 0,
  revision: 0,
  inspect: 0,
});

/** Merges `change` into viewOptions. Subscribers are notified only if a value changes. */
export function updateViewOptions(change: Partial<typeof viewOptions.value>): void {
  const next = { ...viewOptions.peek(), ...change };
  const same = (Object.keys(next) as (keyof typeof next)[]).every(
    (key) => next[key] === viewOptions.peek()[key],
  );
  if (!same) viewOptions.value = next;
}

/** Opens the inspector on `member` (0 for the leader), at the Raft state tab unless the disk tab is open. */
export function inspectMember(member: number): void {
  selectTab("members", activeTab("members") === "disk" ? "disk" : "state");
  updateViewOptions({ inspect: member });
}

/** How much time the space-time diagram shows, in simulated nanoseconds. */
export const spaceTimeWindow = signal(100 * millisecond);
