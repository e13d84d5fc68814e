import type { Membership } from "../../engine/display";
import type { Player } from "../../shared/playback/player";
import { openMenu } from "../stage/context-menu";
import { ringMembers } from "../stage/member-status";
import type { MenuTarget } from "../stage/target-menu";
import { useTextFrame } from "../ui/frame-hooks";

/** The latest Raft configuration, and the menus of the whole cluster, its removed members and its clients. */
export function MembershipView({ player }: { player: Player }) {
  const frame = useTextFrame(player, "membership", "members", "clients");
  const shown = ringMembers(frame.members);
  const removed = frame.members.filter((m) => !shown.includes(m));
  const button = (label: string, target: MenuTarget) => (
    <button
      key={label}
      type="button"
      aria-haspopup="menu"
      onClick={(event) => openMenu(target, event.currentTarget)}
    >
      {label}
    </button>
  );
  return (
    <div class="scroll membership">
      <p>
        {describeMembership(frame.membership, (id) => `S${id}`)}
        {!frame.membership.committed && " (not committed)"}
        {button("Change cluster", { kind: "cluster" })}
      </p>
      {removed.length > 0 && (
        <p class="removed-members">
          Removed: {removed.map(({ name, id }) => button(name, { kind: "member", id }))}
        </p>
      )}
      <p>Clients: {frame.clients.map(({ name }) => button(name, { kind: "client", name }))}</p>
    </div>
  );
}

/** Describes a configuration: "S1 S2 S3 vote, majority 2; learners: S4". */
export function describeMembership(m: Membership, name: (id: number) => string): string {
  const list = (ids: number[]) => ids.map(name).join(" ");
  const majority = (ids: number[]) => Math.floor(ids.length / 2) + 1;
  const votes = m.joint
    ? `joint: ${majority(m.outgoing)} of ${list(m.outgoing)} and ${majority(m.voters)} of ${list(m.voters)}`
    : `${list(m.voters)} ${m.voters.length === 1 ? "votes" : "vote"}, majority ${majority(m.voters)}`;
  const learners = m.learners.length > 0 ? `; learners: ${list(m.learners)}` : "";
  return votes + learners;
}
