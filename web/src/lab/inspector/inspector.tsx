import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { activeTab } from "../state/active-tabs";
import { inspectMember, viewOptions } from "../state/view-options";
import { useTextFrame } from "../ui/frame-hooks";
import { TabPanel } from "../ui/panel";
import { DiskView } from "./disk";
import { Logs, LogsLegend } from "./logs";
import { RaftState } from "./raft-state";

/** A panel with tabs for all members' Raft logs, and for the Raft state and disk of a selected member. */
export function Inspector({ player }: { player: Player }) {
  const frame = useTextFrame(player, "members", "inspection");
  const { members, inspection } = frame;
  return (
    <TabPanel
      class="inspector"
      label="Inspector"
      group="inspector"
      collapseKey="inspector"
      aside={activeTab("inspector") === "logs" ? <LogsLegend /> : <MemberSelect frame={frame} />}
      views={{
        logs: () => <Logs members={members} player={player} />,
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
      <span class="of">of </span>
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
