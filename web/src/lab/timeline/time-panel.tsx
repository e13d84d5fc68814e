import { useRef } from "preact/hooks";
import type { Player } from "../../shared/playback/player";
import { useSize } from "../../shared/size";
import { EventLog } from "../inspector/event-log";
import { MessageList } from "../stage/message-list";
import { layOutSpaceTime, timeWindows } from "../stage/spacetime-layout";
import { activeTab } from "../state/active-tabs";
import { spaceTimeWindow } from "../state/view-options";
import { useDiagramFrame, useFrame, useFrameSelector } from "../ui/frame-hooks";
import { lazy } from "../ui/lazy";
import { TabPanel } from "../ui/panel";
import { TracksLegend } from "./legend";
import { SeekButtons, SpeedControls } from "./playback-controls";
import { Timeline } from "./timeline";
import { ZoomButtons } from "./zoom-buttons";

const SpaceTimeDiagram = lazy(async () => (await import("../stage/spacetime")).SpaceTimeDiagram);
const BranchComparison = lazy(async () => (await import("./comparison")).BranchComparison);

/** The run over time: as a space-time diagram, as a history, and as lists. */
export function TimePanel({ player }: { player: Player }) {
  const tab = activeTab("time");
  return (
    <TabPanel
      group="time"
      aside={
        <>
          {(tab === "spacetime" || tab === "messages") && <TimeWindowPicker />}
          {tab === "history" && <ZoomButtons player={player} />}
          <SpeedControls player={player} />
        </>
      }
      views={{
        spacetime: () => <SpaceTimeView player={player} />,
        history: () => <HistoryView player={player} />,
        events: () => <EventLog player={player} />,
        messages: () => <MessageList player={player} />,
      }}
    />
  );
}

/** The maximum number of clients in the space-time diagram. */
const maxClientTracks = 5;

function SpaceTimeView({ player }: { player: Player }) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 856, height: 300 });
  const frame = useFrame(player);
  const names = frame.clients.slice(0, maxClientTracks).map((c) => c.name);
  const layout = layOutSpaceTime(frame, names, spaceTimeWindow.value, width, height);
  return (
    <div class="figure" ref={box}>
      <SpaceTimeDiagram frame={frame} layout={layout} onSeek={(time) => void player.seek(time)} />
    </div>
  );
}

/** Selects how much time the space-time diagram shows. */
function TimeWindowPicker() {
  return (
    <label class="select-label">
      last
      <select
        aria-label="Time window"
        value={spaceTimeWindow.value}
        onChange={(event) => {
          spaceTimeWindow.value = Number(event.currentTarget.value);
        }}
      >
        {timeWindows.map((w) => (
          <option key={w.value} value={w.value}>
            {w.label}
          </option>
        ))}
      </select>
    </label>
  );
}

/** The roles, faults and operations of the current branch, or of two branches that are compared. */
function HistoryView({ player }: { player: Player }) {
  const isComparing = useFrameSelector(player, (f) => f.comparison !== undefined);
  const { tracks, members, head } = useDiagramFrame(player, "tracks", "head");
  return (
    <div class="scroll history">
      <SeekButtons player={player} />
      {isComparing && <BranchComparison player={player} />}
      {!isComparing && tracks && (
        <>
          <Timeline tracks={tracks} members={members.map((m) => m.id)} head={head} player={player} />
          <TracksLegend ops={tracks.ops} />
        </>
      )}
    </div>
  );
}
