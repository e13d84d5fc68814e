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
