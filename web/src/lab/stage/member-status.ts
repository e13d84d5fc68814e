import type { Member } from "../../engine/display";
import { roleLabel } from "../../shared/figure/member";
import { memberBadges } from "./badges";

/** Describes a member for screen readers. */
export function describeMember(m: Member): string {
  const label = `${m.name} ${roleLabel(m, m.isolated)} term ${m.term}`;
  const rest = memberBadges(m).map((b) => `, ${b.text}`);
  if (m.role === "down") return [label, `, its disk holds ${m.durable} entries`, ...rest].join("");
  const isolated = m.isolated ? ", isolated from the majority" : "";
  return [label, isolated, `, log up to ${m.last}, committed up to ${m.commit}`, ...rest].join("");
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
