import type { LiveSource, Player } from "../../shared/playback/player";
import { showNotice } from "../state/notice";

/** A connection to a `castaway cluster` process, and the Player that replays its run in the browser. */
interface LiveProps {
  live: LiveSource;
  player: Player;
}

/**
 * The status of the connection to a running cluster or, while viewing its past, a button back to the
 * present.
 */
export function LiveStatus({ live, player }: LiveProps) {
  const ended = live.endReason.value;
  if (ended === "" && !player.atLiveEdge.value) {
    const go = () => {
      showNotice("");
      player.goLive();
    };
    return (
      <button type="button" onClick={go}>
        To the present
      </button>
    );
  }
  return (
    <span class={ended === "" ? "live" : "past"} role="status">
      {ended === "" ? "live" : ended}
    </span>
  );
}

/**
 * A button that disconnects from the running cluster `live`, and opens its history as an editable scenario.
 */
export function DetachButton({ live }: { live: LiveSource }) {
  return (
    <button
      type="button"
      title="Leaves the cluster and keeps its run so far, so that you can change its past"
      onClick={() => void live.detach()}
    >
      Open as a scenario
    </button>
  );
}
