import type { Member } from "../../engine/display";
import type { Frame } from "../../engine/types";

/** The subset of a member's state that the simplified cluster diagram (Figure) draws. */
export type FigureMember = Pick<
  Member,
  "id" | "name" | "role" | "term" | "value" | "timerFrom" | "timerUntil" | "log" | "commit"
> &
  Partial<Pick<Member, "kind" | "fatalError">>;

/** The subset of the simulation state that the simplified cluster diagram (Figure) draws. */
export interface FigureFrame extends Pick<Frame, "time" | "blockedLinks" | "messages" | "clients"> {
  members: readonly FigureMember[];
}

/** Returns the number of members that form a majority. */
export function quorumSize(frame: FigureFrame): number {
  return Math.floor(frame.members.length / 2) + 1;
}
