import type { Player } from "../../shared/playback/player";
import { formatTick } from "../../shared/time";
import { viewport, zoomIn, zoomOut } from "./viewport";

/** The buttons that zoom the timeline. */
export function ZoomButtons({ player }: { player: Player }) {
  const shown = viewport.value;
  const handlerFor = (zoom: typeof zoomIn) => () => player.frame.value && zoom(player.frame.value);
  return (
    // biome-ignore lint/a11y/useSemanticElements: these are toolbar buttons, not form fields for a <fieldset>.
    <div class="zoom" role="group" aria-label="Visible range">
      <span>{shown ? `${formatTick(shown.until - shown.from)} of the run` : "the whole run"}</span>
      <button
        type="button"
        title="Zoom out (Shift Z)"
        aria-label="Zoom out"
        disabled={!shown}
        onClick={handlerFor(zoomOut)}
      >
        −
      </button>
      <button type="button" title="Zoom in (Z)" aria-label="Zoom in" onClick={handlerFor(zoomIn)}>
        +
      </button>
    </div>
  );
}
