import { render } from "preact";
import { WorkerEngine } from "../engine/client";
import { installOffline } from "../shared/offline";
import { everyPicture } from "../shared/playback/animation-loop";
import { Player } from "../shared/playback/player";
import { applyTheme } from "../shared/theme";
import { speeds } from "../shared/time";
import { App } from "./app";
import { unopened } from "./state/draft";
import { chosen, first, scenarios, served } from "./state/examples";
import { Live } from "./state/live-cluster";
import { say } from "./state/notice";
import { openBundled, openLink, openText } from "./state/open-scenario";
import { forgetVisit, type SavedVisit, savedVisit, saveVisit } from "./state/saved-visit";
import { address, readAddress } from "./state/url-params";
import { choose } from "./state/view-state";

/** Starts the lab. */
export function startLab(root: HTMLElement): void {
  const player = new Player(() => new WorkerEngine());
  applyTheme();
  render(<App player={player} />, root);
  everyPicture((passed) => player.tick(passed));
  // Opens a link that is pasted into the address bar of the open page.
  addEventListener("hashchange", () => {
    const { link, live } = readAddress(location.search, location.hash);
    if (link !== "") void openLink(player, link);
    if (live !== "") void openLive(player, live);
  });
  void begin(player).then(() => {
    if (!address.embed) saveVisit(player, () => readAddress(location.search, location.hash).link);
    installOffline();
  });
}

/** Opens the run in the URL, or else the saved visit, or else the default example. */
async function begin(player: Player): Promise<void> {
  if (address.live !== "" && (await openLive(player, address.live))) return;
  const saved = address.embed ? null : savedVisit();
  if (saved === "bad") {
    forgetVisit();
    say("The run of your last visit can't be read, so the page starts a new one.");
  }
  const again = address.at === null || isReturn();
  if (saved && saved !== "bad" && !address.file && saved.link === address.link && again) {
    if (await resume(player, saved)) return;
  }
  if (!(await openAddressed(player))) await openBundled(player, first?.name ?? "");
}

/** Whether this page load is a reload or a back/forward navigation. */
function isReturn(): boolean {
  const [visit] = performance.getEntriesByType("navigation");
  return visit instanceof PerformanceNavigationTiming && visit.type !== "navigate";
}

/** Opens the file or link in the URL. Returns false if there is none, or if it can't be opened. */
async function openAddressed(player: Player): Promise<boolean> {
  if (address.link !== "") return openLink(player, address.link);
  const file = address.file ? await served() : null;
  return file !== null && openText(player, file, "The file");
}

/** Connects to a live cluster, and shows a notice if that fails. */
async function openLive(player: Player, token: string): Promise<boolean> {
  const live = new Live(player, token);
  const followed = await live.open();
  if (followed) chosen.value = "";
  else say(`The cluster can't be shown: ${live.ended.value}`);
  return followed;
}

/** Continues where the last visit ended. */
async function resume(player: Player, saved: SavedVisit): Promise<boolean> {
  choose({ ...saved.view });
  if (await player.restore(saved)) {
    forgetVisit();
    say("The run of your last visit no longer works, so the page starts a new one.");
    return false;
  }
  chosen.value = scenarios.some((s) => s.name === saved.chosen) ? saved.chosen : "";
  if (speeds.some((s) => s.value === saved.speed)) player.speed.value = saved.speed;
  player.hurry.value = saved.hurry ?? true;
  if (saved.edited !== "") unopened.value = { text: saved.edited, problem: null };
  return true;
}
