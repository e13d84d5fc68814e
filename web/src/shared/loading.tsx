import { computed } from "@preact/signals";
import { render } from "preact";
import { downloads } from "../engine/load";

/** How much of the slowest engine download has arrived, from 0 to 1. It's 1 if nothing is downloading. */
export const downloadProgress = computed(() =>
  Math.min(1, ...Object.values(downloads.value).map((d) => d.progress)),
);

/** Shows the progress of the engines' downloads from now on. */
export function showDownloads(): void {
  render(<Downloads />, document.body.appendChild(document.createElement("div")));
}

/** A modal dialog that waits for an engine needs its own, since it covers that of the page. */
export function Downloads() {
  const all = Object.values(downloads.value);
  const failures = all.flatMap((d) => d.failure ?? []);
  if (failures[0]) {
    const retry = () => {
      for (const failure of failures) failure.retry();
    };
    return <LoadFailure what={`The engine couldn’t be loaded (${failures[0].reason}).`} onRetry={retry} />;
  }

  return (
    all.length > 0 && (
      <aside class="engine-download" aria-label="Download">
        <label>
          Loading the engine <progress value={downloadProgress.value} />
        </label>
      </aside>
    )
  );
}

export function LoadFailure({ what = "This page couldn’t be loaded.", onRetry = () => location.reload() }) {
  return (
    <div class="engine-alert" role="alert">
      <p>{what} Check your connection.</p>
      <button type="button" onClick={onRetry}>
        Try again
      </button>
    </div>
  );
}

/** Repeats the last click on a button that the prerendered page got before it worked; see build/early.js. */
export function replayEarlyClick(): void {
  dispatchEvent(new Event("rendered"));
}
