import type { Frame, Member } from "../../engine/types";

/** The fields of a member that a figure needs. */
export type FigureMember = Pick<
  Member,
  "id" | "name" | "role" | "term" | "value" | "timerFrom" | "timerUntil" | "log" | "commit"
>;

/** The fields of a frame that a figure needs. */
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
