import { useEffect, useState } from "preact/hooks";
import type { Player } from "../../shared/playback/player";

/** After this time without an answer, the page asks the person what to do. In milliseconds. */
const patience = 5000;

/** A message with a button that stops the engine, if it does not answer. */
export function Watchdog({ player }: { player: Player }) {
  const [slow, setSlow] = useState(false);
  useEffect(() => {
    const timer = setInterval(() => {
      const since = player.waitsSince;
      setSlow(since !== null && performance.now() - since > patience);
    }, 500);
    return () => clearInterval(timer);
  }, [player]);
  if (!slow || player.dead.value !== "") return null;
  return (
    <div class="dead" role="alert">
      <p>The engine has not answered for some seconds. It may be busy with a large run.</p>
      <button type="button" class="primary" onClick={() => player.stop("it was stopped")}>
        Stop it
      </button>
    </div>
  );
}
