import { useEffect, useState } from "preact/hooks";
import type { Player } from "../../shared/playback/player";

/** The engine counts as unresponsive once a command has been pending for this long. */
const unresponsiveAfterMs = 5000;

/** Shows an alert if the simulator's Web Worker stops responding, with a button that terminates it. */
export function Watchdog({ player }: { player: Player }) {
  const [slow, setSlow] = useState(false);
  useEffect(() => {
    const timer = setInterval(() => {
      const since = player.frame.peek() && player.pendingSince; // the first command also waits for the download
      setSlow(since !== null && performance.now() - since > unresponsiveAfterMs);
    }, 500);
    return () => clearInterval(timer);
  }, [player]);
  if (!slow || player.fatalError.value !== "") return null;
  return (
    <div class="engine-alert" role="alert">
      <p>The engine has not responded for several seconds. It may be busy with a large run.</p>
      <button type="button" class="primary" onClick={() => player.stop("it was stopped")}>
        Stop it
      </button>
    </div>
  );
}
