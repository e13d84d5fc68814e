import type { Frame, Member } from "../../engine/types";

/** What a figure shows of a member. */
export type ShownMember = Pick<
  Member,
  "id" | "name" | "role" | "term" | "value" | "timerFrom" | "timerUntil" | "log" | "commit"
>;

/** What a figure shows of a run. */
export interface Shown extends Pick<Frame, "time" | "cuts" | "messages" | "clients"> {
  members: readonly ShownMember[];
}
