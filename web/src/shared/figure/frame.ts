import type { Frame, Member } from "../../engine/types";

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

/** Returns the IDs of the members that are isolated from all others. */
export function isolatedMembers(frame: FigureFrame): number[] {
  const others = frame.members.length - 1;
  return frame.members
    .map((m) => m.id)
    .filter((id) => frame.blockedLinks.filter((c) => c.from === id).length === others);
}

/** Returns the number of members that form a majority. */
export function quorumSize(frame: FigureFrame): number {
  return Math.floor(frame.members.length / 2) + 1;
}
