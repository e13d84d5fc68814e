import { useSignalEffect } from "@preact/signals";
import { useCallback, useMemo } from "preact/hooks";
import type { Player } from "../../shared/playback/player";
import { isFolded, mayFold } from "../state/collapsed-panels";
import { spotlight } from "../state/spotlight";
import { Deferred } from "../ui/deferred";
import { useLively, useOf } from "../ui/frame-hooks";
import { Title } from "../ui/panel";
import { CauseStrip } from "../verdict/cause";
import { Branches } from "./branches";
import { Compared } from "./comparison";
import { TracksLegend } from "./legend";
import { Timeline } from "./timeline";
import { Transport } from "./transport";
import { followPlayhead } from "./viewport";
import { Zoom } from "./zoom-buttons";

/** The bottom panel: playback controls, branches and the timeline. */
export function TimePanel({ player }: { player: Player }) {
  const seek = useCallback(
    (time: number) => {
      player.pause();
      void player.seek(time);
    },
    [player],
  );
  const comparing = useOf(player, (f) => f.comparison !== undefined);
  useSignalEffect(() => {
    if (player.frame.value) followPlayhead(player.frame.value.time);
  });
  const needed = comparing || spotlight.value !== null;
  return (
    <footer class={`panel time${comparing ? " comparing" : ""}${spotlight.value ? " explaining" : ""}`}>
      <Transport player={player}>
        {!needed && mayFold() && <Title label="Timeline" folds="timeline" />}
      </Transport>
      <Branches player={player} />
      {spotlight.value && <CauseStrip cause={spotlight.value} player={player} />}
      {comparing ? (
        <Compared player={player} onSeek={seek} />
      ) : (
        <Whole player={player} folded={!needed && isFolded("timeline")} onSeek={seek} />
      )}
    </footer>
  );
}

interface WholeProps {
  player: Player;
  /** Whether to show only a single track with the leaders. */
  folded: boolean;
  onSeek: (time: number) => void;
}

/** The timeline of the current branch. During playback, the bars are updated less often than the playhead. */
function Whole({ player, folded, onSeek }: WholeProps) {
  const { tracks: all, members, head } = useLively(player, "tracks", "head");
  const tracks = useMemo(() => (folded && all ? { ...all, clients: [], ops: [] } : all), [folded, all]);
  if (!tracks) return null;
  return (
    <>
      <div class="tracks-scroll">
        <Timeline
          tracks={tracks}
          members={members.map((m) => m.id)}
          head={head}
          player={player}
          folded={folded}
          onSeek={onSeek}
        />
      </div>
      {!folded && (
        <div class="below-tracks">
          <Deferred player={player} by={2}>
            {() => <TracksLegend ops={tracks.ops} />}
          </Deferred>
          <Zoom player={player} />
        </div>
      )}
    </>
  );
}
