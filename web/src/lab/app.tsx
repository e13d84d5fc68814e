import { useComputed } from "@preact/signals";
import { useCallback, useEffect, useState } from "preact/hooks";
import { downloads } from "../engine/load";
import { Announcer } from "../shared/announcer";
import { EngineStopped } from "../shared/engine-stopped";
import type { Player } from "../shared/playback/player";
import { SiteHeader } from "../shared/site-header";
import { presenter, screenBlanked } from "../shared/theme";
import { speeds } from "../shared/time";
import { DropZone } from "./shell/drop-zone";
import { Help } from "./shell/help";
import { Notice } from "./shell/notice";
import { handleShortcut } from "./shell/shortcuts";
import { Watchdog } from "./shell/watchdog";
import { Workspace } from "./shell/workspace";
import { ContextMenu } from "./stage/context-menu";
import { isManyRunsOpen } from "./state/active-tabs";
import { highlightedViolation } from "./state/highlighted-violation";
import { showNotice } from "./state/notice";
import { deleteVisit } from "./state/saved-visit";
import { urlParams } from "./state/url-params";
import { BugDialog } from "./verdict/bug-dialog";
import { VerdictPanel } from "./verdict/verdict";

/** The root component of the lab, the playground's full simulator UI. */
export function App({ player }: { player: Player }) {
  const [help, setHelp] = useState(false);
  const openHelp = useCallback(() => setHelp(true), []);
  const closeHelp = useCallback(() => setHelp(false), []);
  // Subscribe only to whether a simulation is loaded, so that the whole UI does not re-render on every
  // update.
  const hasRun = useComputed(() => player.frame.value !== null).value;
  useFirstFrameMark(hasRun);
  useShortcuts(player, openHelp);
  useEngineNotice(player);
  useExplainOnHalt(player);
  return (
    <div class={urlParams.embed ? "app embedded" : "app"}>
      {!urlParams.embed && !presenter.value && <SiteHeader current="lab" />}
      {hasRun ? <Workspace player={player} onHelp={openHelp} /> : <LoadingScreen player={player} />}
      {hasRun && <EngineStopped player={player} onRestart={() => void player.restart()} />}
      {hasRun && <ContextMenu player={player} />}
      {hasRun && <VerdictPanel player={player} />}
      {hasRun && <BugDialog player={player} />}
      <Notice />
      <Watchdog player={player} />
      <DropZone player={player} />
      <Help open={help} onClose={closeHelp} />
      <Announcer player={player} />
      {screenBlanked.value && <div class="blank" />}
    </div>
  );
}

/** Shows the engine's notices, such as whether a shared link reproduced the original run. */
function useEngineNotice(player: Player): void {
  const text = useComputed(() => player.frame.value?.notice ?? "").value;
  useEffect(() => {
    if (text !== "") showNotice(text);
  }, [text]);
}

/** When playback stops on its own and a property has been violated, shows a banner that explains why. */
function useExplainOnHalt(player: Player): void {
  const halt = player.haltReason.value;
  useEffect(() => {
    const cause = player.frame.peek()?.verdict.cause;
    if (halt !== "" && cause) highlightedViolation.value = cause;
  }, [player, halt]);
}

/** Shown until a run is open: a progress message, or the error that prevented the engine from starting. */
function LoadingScreen({ player }: { player: Player }) {
  return (
    <main class="loading">
      {player.fatalError.value === "" ? (
        <LoadingMessage player={player} />
      ) : (
        <p role="alert">
          The playground can't start: {player.fatalError.value}. Reload the page to try again.
        </p>
      )}
    </main>
  );
}

/**
 * Says that the engine is starting, or that a saved run is being restored, with a button to discard the run.
 */
function LoadingMessage({ player }: { player: Player }) {
  if (Object.values(downloads.value).some((download) => download.failure)) return null; // a banner says so
  if (!player.restoring.value) return <p>The engine is starting …</p>;
  const discard = () => {
    deleteVisit();
    location.reload();
  };
  return (
    <>
      <p>Restoring the run of your last visit …</p>
      <button type="button" onClick={discard}>
        Start a new run
      </button>
    </>
  );
}

/** Records the performance mark "first-frame" once `drawn` is true, to measure startup time. */
function useFirstFrameMark(drawn: boolean): void {
  useEffect(() => {
    if (drawn) performance.mark("first-frame");
  }, [drawn]);
}

/** Installs the lab's keyboard shortcuts, unless the URL disables them. `help` opens the help dialog. */
function useShortcuts(player: Player, help: () => void): void {
  useEffect(() => {
    if (!urlParams.shortcuts) return;
    const changeSpeed = (steps: number) => {
      const now = speeds.findIndex((s) => s.value === player.speed.value);
      player.speed.value =
        speeds[Math.min(speeds.length - 1, Math.max(0, now + steps))]?.value ?? player.speed.value;
    };
    const onKey = (event: KeyboardEvent) => {
      if (isManyRunsOpen.value) return; // the keys would change a run that is not on the screen
      if (handleShortcut(event, player, { help, changeSpeed })) event.preventDefault();
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, [player]);
}
