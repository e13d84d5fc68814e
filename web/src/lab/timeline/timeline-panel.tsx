import { useSignalEffect } from "@preact/signals";
import { useCallback, useMemo } from "preact/hooks";
import type { Player } from "../../shared/playback/player";
import { canCollapse, isCollapsed } from "../state/collapsed-panels";
import { highlightedViolation } from "../state/highlighted-violation";
import { Deferred } from "../ui/deferred";
import { useDiagramFrame, useFrameSelector } from "../ui/frame-hooks";
import { PanelTitle } from "../ui/panel";
import { ViolationBanner } from "../verdict/violation-banner";
import { Branches } from "./branches";
import { BranchComparison } from "./comparison";
import { TracksLegend } from "./legend";
import { PlaybackControls } from "./playback-controls";
import { Timeline } from "./timeline";
import { followPlayhead } from "./viewport";
import { ZoomButtons } from "./zoom-buttons";

/** The bottom panel: playback controls, branches and the timeline. */
export function TimelinePanel({ player }: { player: Player }) {
  const seek = useCallback(
    (time: number) => {
      player.pause();
      void player.seek(time);
    },
    [player],
  );
  const comparing = useFrameSelector(player, (f) => f.comparison !== undefined);
  useSignalEffect(() => {
    if (player.frame.value) followPlayhead(player.frame.value.time);
  });
  const forceExpanded = comparing || highlightedViolation.value !== null;
  return (
    <footer
      class={`panel time${comparing ? " comparing" : ""}${highlightedViolation.value ? " explaining" : ""}`}
    >
      <PlaybackControls player={player}>
        {!forceExpanded && canCollapse() && <PanelTitle label="Timeline" collapseKey="timeline" />}
      </PlaybackControls>
      <Branches player={player} />
      {highlightedViolation.value && <ViolationBanner cause={highlightedViolation.value} player={player} />}
      {comparing ? (
        <BranchComparison player={player} onSeek={seek} />
      ) : (
        <BranchTimeline player={player} collapsed={!forceExpanded && isCollapsed("timeline")} onSeek={seek} />
      )}
    </footer>
  );
}

/** The props of BranchTimeline. `player` controls the simulation, and `onSeek` seeks to a simulated time. */
interface BranchTimelineProps {
  player: Player;
  /** Whether to reduce the timeline to a single row that shows which member leads over time. */
  collapsed: boolean;
  onSeek: (time: number) => void;
}

/**
 * Draws the timeline of the run's selected branch (alternative continuation). During playback, roles and
 * operations are redrawn less often than the current-time marker.
 */
function BranchTimeline({ player, collapsed, onSeek }: BranchTimelineProps) {
  const { tracks: all, members, head } = useDiagramFrame(player, "tracks", "head");
  const tracks = useMemo(() => (collapsed && all ? { ...all, clients: [], ops: [] } : all), [collapsed, all]);
  if (!tracks) return null;
  return (
    <>
      <div class="tracks-scroll">
        <Timeline
          tracks={tracks}
          members={members.map((m) => m.id)}
          head={head}
          player={player}
          collapsed={collapsed}
          onSeek={onSeek}
        />
      </div>
      {!collapsed && (
        <div class="below-tracks">
          <Deferred player={player} frames={2}>
            {() => <TracksLegend ops={tracks.ops} />}
          </Deferred>
          <ZoomButtons player={player} />
        </div>
      )}
    </>
  );
}
