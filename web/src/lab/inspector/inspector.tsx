import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { openTab } from "../state/active-tabs";
import { inspect, look } from "../state/frame-options";
import { usePaced } from "../ui/frame-hooks";
import { TabPanel } from "../ui/panel";
import { DiskView } from "./disk";
import { Logs, LogsKey } from "./logs";
import { RaftState } from "./raft-state";

/** The internal state of the members: the logs of all, and the variables and the disk of one. */
export function Inspector({ player }: { player: Player }) {
  const frame = usePaced(player, "members", "inspection");
  const { members, inspection } = frame;
  return (
    <TabPanel
      class="inspector"
      label="Inspector"
      group="inspector"
      folds="inspector"
      aside={openTab("inspector") === "logs" ? <LogsKey /> : <Which frame={frame} />}
      views={{
        logs: () => <Logs members={members} player={player} />,
        state: () => inspection && <RaftState inspection={inspection} members={members} />,
        disk: () => inspection && <DiskView files={inspection.files} />,
      }}
    />
  );
}

/** Selects the member whose variables and disk are shown. */
function Which({ frame }: { frame: Frame }) {
  const { inspect: asked } = look.value;
  const name = frame.members.find((m) => m.id === frame.inspection?.member)?.name;
  return (
    <label class="pick">
      <span class="of">of </span>
      <select
        aria-label="Inspected member"
        value={`${asked}`}
        onChange={(event) => inspect(Number(event.currentTarget.value))}
      >
        <option value="0">the leader{asked === 0 && name ? ` (${name})` : ""}</option>
        {frame.members.map((m) => (
          <option key={m.id} value={`${m.id}`}>
            {m.name}
          </option>
        ))}
      </select>
    </label>
  );
}
