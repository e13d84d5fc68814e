import { effect } from "@preact/signals";
import { render } from "preact";
import recording from "../../engine/recordings/lab.json?url&no-inline";
import { WorkerEngine } from "../engine/client";
import { frontOpening, newCluster } from "../engine/opening";
import { showDownloads } from "../shared/loading";
import { registerServiceWorker } from "../shared/offline";
import { type Player, startPlayer } from "../shared/player";
import { keepTyped, keepWork } from "../shared/saved-work";
import { applyTheme } from "../shared/theme";
import { App } from "./app";
import { typed } from "./command-line";
import { handleKey } from "./keys";
import { LiveCluster } from "./live-cluster";
import { isRevisit, markVisited, openExample, openLink, openLinkedQuestion, openRun, resume } from "./open";
import { questions } from "./questions";
import { hasGoals, lastVisit, readScreen, type SavedVisit, savedVisits, startAutosave } from "./saved-visit";
import { onStage, storeMember, type View, view, views } from "./state";
import { hasNewLayout, isShown, parseUrlParams, urlParams } from "./url-params";

export function startLab(root: HTMLElement): void {
  const player = startPlayer(recording);
  applyTheme();
  showDownloads();
  keepWork();
  if (!urlParams.embed) keepTyped("castaway.lab.command", typed);
  render(<App player={player} />, root);
  if (urlParams.shortcuts) document.addEventListener("keydown", (event) => handleKey(event, player));

  effect(() => {
    const is = (name: View) => view.value === name;
    const options = {
      store: storeMember.value,
      spaceTime: is("Space-time"),
      details: is("Members"),
      logTable: onStage.value === "Logs",
      scenario: is("Scenario"),
    };
    // A text that keeps changing could not be edited.
    if (is("Scenario") && !player.pausedBy.peek()) player.pausedBy.value = "lab";
    player.holds[is("Many runs") ? "add" : "delete"]("view");
    void player.send({ kind: "setView", view: options });
  });

  // Pasting a link into the address bar changes only the fragment, so the page does not reload.
  addEventListener("hashchange", () => {
    if (hasNewLayout()) return location.reload();

    markVisited();
    const { link, live, question, attack } = parseUrlParams(location.search, location.hash);
    if (question !== "") void openLinkedQuestion(player);
    if (attack !== "") void openExample(player, attack);
    if (link !== "") void openLink(player);
    if (live !== "") void new LiveCluster(player, live).open();
  });
  // Entering the current address again clears the history entry's state without changing the fragment.
  addEventListener("popstate", () => {
    if (!hasNewLayout()) markVisited();
  });

  // A reload returns to the same view, so that text which hasn't been run doesn't look lost.
  const lastView = isRevisit() && !urlParams.embed ? readScreen()?.view : undefined;
  startAutosave(player);
  void openFirstRun(player).then(() => {
    if (lastView && views.includes(lastView) && isShown(lastView)) view.value = lastView;
    markVisited();
    performance.mark("first-frame");
    registerServiceWorker();
    void player.engine.caughtUp.then(rehearse);
  });
}

/**
 * Makes a write in an engine that nobody sees. Chromium compiles a function at its first call, for all workers at once,
 * which would otherwise be most of the time of the visitor's first move.
 */
async function rehearse(): Promise<void> {
  const engine = new WorkerEngine();
  await Promise.allSettled(frontOpening.map((command) => engine.call(command)));
  engine.stop();
}

/** Opens what the address asks for. If that fails, it opens the last visit or a new cluster, and keeps the error. */
async function openFirstRun(player: Player): Promise<void> {
  const saved = lastVisit();
  if (await openAddress(player, saved)) return;

  let error = player.notice.value;
  if (!saved || !(await resume(player, saved))) {
    error ||= player.notice.value;
    await openRun(player, newCluster);
  }
  player.notice.value ||= error;
}

/**
 * Opens the live cluster, the question, the attack, the link, or the scenario of `castaway play FILE`. A visit that
 * began there goes on.
 */
async function openAddress(player: Player, saved: SavedVisit | undefined): Promise<boolean> {
  const { link, live, attack, question, file, at, measure, isOwn } = urlParams;
  if (live !== "") return new LiveCluster(player, live).open();
  if (attack !== "") return openExample(player, attack);

  if (question !== "") {
    // Somebody who follows the link wants to see the answer, even if they have changed this question before.
    const origin = questions.find((q) => q.name === question)?.scenario;
    const last = [saved, ...savedVisits()].find((c) => c?.visit.origin === origin);
    return (
      (last?.visit.isChanged && isRevisit() && (await resume(player, last))) || openLinkedQuestion(player)
    );
  }

  const response = file ? await fetch(new URL("run.scenario", document.baseURI)) : null;
  const text = response?.ok ? await response.text() : link;
  if (text === "") return false;

  // Homework continues from its link, even if the student has opened other runs in between.
  const candidates = [saved, ...savedVisits().filter(({ visit }) => isOwn || hasGoals(visit))];
  const begunHere = candidates.find((c) => c?.visit.origin === text && c.visit.isChanged);
  const goesOn = begunHere && (isRevisit() || (at === null && measure === ""));
  if (goesOn && (await resume(player, begunHere))) return true;
  return file
    ? openRun(player, { kind: "open", text, ...(at && { time: at }) }, "The file")
    : openLink(player);
}
