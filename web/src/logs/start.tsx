import { render } from "preact";
import { balancedPrefix } from "../engine/logtable";
import { DamagedLink, hasDamagedSeed } from "../shared/homework-link";
import { showDownloads } from "../shared/loading";
import { registerServiceWorker } from "../shared/offline";
import { keepWork } from "../shared/saved-work";
import { applyTheme } from "../shared/theme";
import { address, followAddress } from "./address";
import { TablePage } from "./editor";
import { Homework, Practice } from "./practice";

/** Starts the page for tables of logs. */
export function startLogs(root: HTMLElement): void {
  applyTheme();
  showDownloads();
  keepWork();
  followAddress();
  document.title = "Analyze Raft logs · Castaway";
  render(<Page />, root);
  registerServiceWorker();
}

function Page() {
  const { homework, practice, winners = "", safe = "" } = address.value;
  if (hasDamagedSeed(new URLSearchParams(Object.entries(address.value)), balancedPrefix))
    return <DamagedLink />;
  if (homework !== undefined) {
    const areAnswersIntact = /^(\d(\.\d)*)?$/.test(winners) && /^\d*$/.test(safe);
    return areAnswersIntact ? <Homework seed={homework} /> : <DamagedLink />;
  }
  return practice === undefined ? <TablePage /> : <Practice />;
}
