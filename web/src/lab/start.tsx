import { effect } from "@preact/signals";
import { render } from "preact";
import { showDownloads } from "../shared/loading";
import { registerServiceWorker } from "../shared/offline";
import { Player } from "../shared/player";
import { keepTyped, keepWork } from "../shared/saved-work";
import { applyTheme } from "../shared/theme";
import { App } from "./app";
import { typed } from "./command-line";
import { handleKey } from "./keys";
import { LiveCluster } from "./live-cluster";
import { isRevisit, markVisited, openExample, openLink, openLinkedQuestion, openRun, resume } from "./open";
import { questions } from "./questions";
import { hasGoals, lastVisit, type SavedVisit, savedVisits, startAutosave } from "./saved-visit";
import { onStage, storeMember, type View, view } from "./state";
import { hasNewLayout, parseUrlParams, urlParams } from "./url-params";

export function startLab(root: HTMLElement): void {
  const player = new Player();
  applyTheme();
  showDownloads();
  keepWork();
  if (!urlParams.embed) keepTyped("castaway.lab.command", typed);
  render(<App player={player} />, root);
  player.start();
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

  startAutosave(player);
  void openFirstRun(player).then(() => {
    markVisited();
    performance.mark("first-frame");
    registerServiceWorker();
  });
}

/** Opens what the address asks for. If that fails, it opens the last visit or a new cluster, and keeps the error. */
async function openFirstRun(player: Player): Promise<void> {
  const saved = lastVisit();
  if (await openAddress(player, saved)) return;

  let error = player.notice.value;
  if (!saved || !(await resume(player, saved))) {
    error ||= player.notice.value;
    await openRun(player, { kind: "example", text: "5" });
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
    const goesOn = saved?.visit.isChanged && saved.visit.origin === origin && isRevisit();
    return (goesOn && (await resume(player, saved))) || openLinkedQuestion(player);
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
