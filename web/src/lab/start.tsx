import { render } from "preact";
import { WorkerEngine } from "../engine/client";
import { showDownloads } from "../shared/loading";
import { registerServiceWorker } from "../shared/offline";
import { startAnimationLoop } from "../shared/playback/animation-loop";
import { Player } from "../shared/playback/player";
import { applyTheme } from "../shared/theme";
import { maxSpeed, speeds } from "../shared/time";
import { App } from "./app";
import { isManyRunsOpen } from "./state/active-tabs";
import { draft } from "./state/draft";
import { currentExample, defaultExample, examples, fetchServedScenario } from "./state/examples";
import { LiveCluster } from "./state/live-cluster";
import { showNotice } from "./state/notice";
import { openExample, openLink, openText } from "./state/open-scenario";
import { deleteVisit, loadVisit, type SavedVisit, startAutosave } from "./state/saved-visit";
import { parseUrlParams, urlParams } from "./state/url-params";
import { restoreViewState } from "./state/view-state";

/** Starts the engine, renders the lab (the full simulator UI) into `root`, and opens the initial run. */
export function startLab(root: HTMLElement): void {
  const player = new Player(() => new WorkerEngine());
  applyTheme();
  showDownloads();
  render(<App player={player} />, root);
  startAnimationLoop((elapsedMs) => player.tick(elapsedMs));
  // Pasting a shared run's URL into the address bar changes only the fragment, so the page does not reload.
  addEventListener("hashchange", () => {
    const { link, live } = parseUrlParams(location.search, location.hash);
    if (link !== "") void openLink(player, link);
    if (live !== "") void openLive(player, live);
  });
  void openInitialRun(player).then(() => {
    if (!urlParams.embed) startAutosave(player, () => parseUrlParams(location.search, location.hash).link);
    registerServiceWorker();
  });
}

/** Opens the run in the URL, or else the run autosaved on the last visit, or else the default example. */
async function openInitialRun(player: Player): Promise<void> {
  if (urlParams.live !== "" && (await openLive(player, urlParams.live))) return;
  const saved = urlParams.embed ? null : loadVisit();
  if (saved === "bad") {
    deleteVisit();
    showNotice("The run of your last visit can't be read, so a new one was started.");
  }
  const mayResume = (urlParams.measure === "" && urlParams.at === null) || isRevisit();
  if (saved && saved !== "bad" && !urlParams.file && saved.link === urlParams.link && mayResume) {
    if (await resumeVisit(player, saved)) {
      if (urlParams.measure !== "") isManyRunsOpen.value = true;
      return;
    }
  }
  // The first fault is the visitor's. Only a link to a moment or to a panel expects a run in which something happens.
  const isPlainVisit = urlParams.at === null && !urlParams.embed;
  if (!(await openFromUrl(player)))
    await openExample(player, isPlainVisit ? "first-visit" : (defaultExample?.name ?? ""));
}

/** Whether this page load is a reload or a back/forward navigation. */
function isRevisit(): boolean {
  const [visit] = performance.getEntriesByType("navigation");
  return visit instanceof PerformanceNavigationTiming && visit.type !== "navigate";
}

/**
 * Opens the scenario that the page's URL encodes, or that `castaway play FILE` serves. Returns false if the
 * URL refers to no scenario, or if opening it fails.
 */
async function openFromUrl(player: Player): Promise<boolean> {
  if (urlParams.link !== "") return openLink(player, urlParams.link);
  const file = urlParams.file ? await fetchServedScenario() : null;
  return file !== null && openText(player, file, "The file");
}

/** Connects to `castaway cluster` with the bearer `token`. On failure, shows a notice and returns false. */
async function openLive(player: Player, token: string): Promise<boolean> {
  const live = new LiveCluster(player, token);
  const connected = await live.open();
  if (connected) currentExample.value = "";
  else showNotice(`The cluster can't be shown: ${live.endReason.value}`);
  return connected;
}

/** Restores the run and UI state in `saved`. On failure, deletes the saved state and returns false. */
async function resumeVisit(player: Player, saved: SavedVisit): Promise<boolean> {
  restoreViewState({ ...saved.view });
  if (await player.restore(saved)) {
    deleteVisit();
    showNotice("The run of your last visit no longer works, so a new one was started.");
    return false;
  }
  currentExample.value = examples.some((s) => s.name === saved.chosen) ? saved.chosen : "";
  const speed = saved.speed ?? maxSpeed;
  if (speeds.some((s) => s.value === speed)) player.speed.value = speed;
  player.skipIdle.value = saved.hurry;
  if (saved.edited !== "") draft.value = { text: saved.edited, problem: null };
  return true;
}
