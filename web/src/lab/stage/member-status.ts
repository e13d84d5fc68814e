import type { Member } from "../../engine/types";
import { memberBadges } from "./badges";

/**
 * Returns a one-word label for the role of `m`: its Raft role, "learner", "crashed", or "dead" if it can
 * never restart.
 */
export function roleLabel(
  m: Pick<Member, "role" | "isolated"> & Partial<Pick<Member, "kind" | "fatalError">>,
): string {
  if (m.fatalError !== undefined) return "dead";
  switch (m.role) {
    case "leader":
      return m.isolated ? "leader?" : "leader";
    case "pre-candidate":
      return "pre-vote";
    case "down":
      return "crashed";
    case "candidate":
      return "candidate";
    case "follower":
      return m.kind === "learner" ? "learner" : "follower";
  }
}

/** Describes a member for screen readers. */
export function describeMember(m: Member): string {
  const rest = memberBadges(m).map((b) => `, ${b.text}`);
  if (m.role === "down") return [visibleLabel(m), `, its disk holds ${m.durable} entries`, ...rest].join("");
  const isolated = m.isolated ? ", isolated from the majority" : "";
  return [visibleLabel(m), isolated, `, log up to ${m.last}, committed up to ${m.commit}`, ...rest].join("");
}

/**
 * Returns the text drawn inside member `m`, such as "S1 leader term 2". The member's accessible name must
 * begin with this text.
 */
function visibleLabel(m: Member): string {
  return `${m.name} ${roleLabel(m)} term ${m.term}`;
}

/** The maximum number of members in the cluster diagram. It equals the maximum cluster size. */
const maxRingMembers = 9;

/**
 * Returns the members to draw: the current configuration and, if there is room, the newest removed members
 * that are still running.
 */
export function ringMembers(members: Member[]): Member[] {
  const room = maxRingMembers - members.filter((m) => m.kind !== "outsider").length;
  const running = members.filter((m) => m.kind === "outsider" && m.role !== "down");
  const shown = new Set(running.slice(Math.max(0, running.length - Math.max(0, room))));
  return members.filter((m) => m.kind !== "outsider" || shown.has(m));
}
