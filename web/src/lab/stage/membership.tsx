import type { Membership } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { useTextFrame } from "../ui/frame-hooks";
import type { OpenMenu } from "./context-menu";
import { ringMembers } from "./member-status";

/** Lists the voters and learners of the latest Raft configuration, followed by a "Change cluster" button. */
export function MembershipLine({ player, onOpen }: { player: Player; onOpen: OpenMenu }) {
  const frame = useTextFrame(player, "membership");
  const shown = ringMembers(frame.members);
  const removed = frame.members.filter((m) => !shown.includes(m));
  const name = (id: number) => frame.members.find((m) => m.id === id)?.name ?? `S${id}`;
  return (
    <div class="membership">
      <p>
        {describeMembership(frame.membership, name)}
        {!frame.membership.committed && <span class="uncommitted">not committed</span>}
      </p>
      {removed.length > 0 && (
        <span class="removed-members">
          removed:
          {removed.map((m) => (
            <button
              key={m.id}
              type="button"
              class="small"
              aria-haspopup="menu"
              onClick={(event) => onOpen({ kind: "member", id: m.id }, event.currentTarget)}
            >
              {m.name}
            </button>
          ))}
        </span>
      )}
      <button
        type="button"
        class="small"
        aria-haspopup="menu"
        onClick={(event) => onOpen({ kind: "cluster" }, event.currentTarget)}
      >
        Change cluster
      </button>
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
