import type { Player } from "../../shared/playback/player";
import type { Live } from "../state/live-cluster";
import { say } from "../state/notice";

export interface LiveProps {
  live: Live;
  player: Player;
}

/** The status of the live connection, or a button that returns to the live edge. */
export function LiveState({ live, player }: LiveProps) {
  const ended = live.ended.value;
  if (ended === "" && !player.present.value) {
    const go = () => {
      say("");
      player.toPresent();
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

/** A button that turns the live run into an editable scenario. */
export function Keep({ live }: { live: Live }) {
  return (
    <button
      type="button"
      class="pill"
      title="Leaves the cluster and keeps its run so far, so that you can change its past"
      onClick={() => void live.keep()}
    >
      Open as a scenario
    </button>
  );
}
