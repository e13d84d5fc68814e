import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { activeTab } from "../state/active-tabs";
import { inspectMember, viewOptions } from "../state/view-options";
import { useTextFrame } from "../ui/frame-hooks";
import { TabPanel } from "../ui/panel";
import { DiskView } from "./disk";
import { MembershipView } from "./membership";
import { RaftState } from "./raft-state";

/** The Raft state and the disk of a selected member, and the cluster's configuration. */
export function Inspector({ player }: { player: Player }) {
  const frame = useTextFrame(player, "members", "inspection");
  const { members, inspection } = frame;
  return (
    <TabPanel
      group="members"
      aside={activeTab("members") !== "membership" && <MemberSelect frame={frame} />}
      views={{
        membership: () => <MembershipView player={player} />,
        state: () => inspection && <RaftState inspection={inspection} members={members} />,
        disk: () => inspection && <DiskView files={inspection.files} />,
      }}
    />
  );
}

/** Lets the user choose the member whose Raft state and disk the inspector panel shows. */
function MemberSelect({ frame }: { frame: Frame }) {
  const { inspect: selected } = viewOptions.value;
  const name = frame.members.find((m) => m.id === frame.inspection?.member)?.name;
  return (
    <label class="select-label">
      of
      <select
        aria-label="Inspected member"
        value={`${selected}`}
        onChange={(event) => inspectMember(Number(event.currentTarget.value))}
      >
        <option value="0">the leader{selected === 0 && name ? ` (${name})` : ""}</option>
        {frame.members.map((m) => (
          <option key={m.id} value={`${m.id}`}>
            {m.name}
          </option>
        ))}
      </select>
    </label>
  );
}
