import { useComputed } from "@preact/signals";
import { useCallback, useEffect, useState } from "preact/hooks";
import { Announcer } from "../shared/announcer";
import { EngineStopped } from "../shared/engine-stopped";
import type { Player } from "../shared/playback/player";
import { presenter } from "../shared/theme";
import { speeds } from "../shared/time";
import { DropZone } from "./shell/drop-zone";
import { Header } from "./shell/header";
import { Help } from "./shell/help";
import { blank } from "./shell/lecture-shortcuts";
import { Notice } from "./shell/notice";
import { PaneBar } from "./shell/pane-bar";
import { press } from "./shell/shortcuts";
import { Watchdog } from "./shell/watchdog";
import { Desk } from "./shell/workspace";
import { say } from "./state/notice";
import { forgetVisit } from "./state/saved-visit";
import { spotlight } from "./state/spotlight";
import { address } from "./state/url-params";
import { Bugs } from "./verdict/bug-panel";
import { VerdictPanel } from "./verdict/verdict";

export function App({ player }: { player: Player }) {
  const [help, setHelp] = useState(false);
  const openHelp = useCallback(() => setHelp(true), []);
  const closeHelp = useCallback(() => setHelp(false), []);
  // This component is rendered once. Components that change subscribe to the frames themselves.
  const there = useComputed(() => player.frame.value !== null).value;
  useFirstPicture(there);
  useKeys(player, openHelp);
  useEngineNotice(player);
  useHalt(player);
  return (
    <div class={address.embed ? "app embed" : "app"}>
      {address.embed || presenter.value ? (
        <header class="unseen">
          <h1>castaway</h1>
        </header>
      ) : (
        <Header there={there} player={player} onHelp={openHelp} />
      )}
      {there ? <Desk player={player} /> : <Waiting player={player} />}
      {there && <EngineStopped player={player} onRestart={() => void player.restart()} />}
      {there && !address.embed && <PaneBar player={player} onHelp={openHelp} />}
      {there && <VerdictPanel player={player} />}
      {there && <Bugs player={player} />}
      <Notice />
      <Watchdog player={player} />
      <DropZone player={player} />
      <Help open={help} onClose={closeHelp} />
      <Announcer player={player} />
      {blank.value && <div class="blank" />}
    </div>
  );
}

/** Shows the engine's notices, such as whether the run of a link is exactly the shared one. */
function useEngineNotice(player: Player): void {
  const words = useComputed(() => player.frame.value?.notice ?? "").value;
  useEffect(() => {
    if (words !== "") say(words);
  }, [words]);
}

/** Explains the violation, if there is one, when playback stops on its own. */
function useHalt(player: Player): void {
  const halt = player.halt.value;
  useEffect(() => {
    const cause = player.frame.peek()?.verdict.cause;
    if (halt !== "" && cause) spotlight.value = cause;
  }, [player, halt]);
}

function Waiting({ player }: { player: Player }) {
  return (
    <main class="panel waiting">
      {player.dead.value === "" ? (
        <Starting player={player} />
      ) : (
        <p role="alert">The playground can't start: {player.dead.value}. Reload the page to try again.</p>
      )}
    </main>
  );
}

function Starting({ player }: { player: Player }) {
  if (!player.restoring.value) return <p>The engine is starting …</p>;
  const leave = () => {
    forgetVisit();
    location.reload();
  };
  return (
    <>
      <p>Restoring the run of your last visit …</p>
      <button type="button" onClick={leave}>
        Start a new run
      </button>
    </>
  );
}

/** Marks the first rendered frame in the browser's performance timeline. */
function useFirstPicture(drawn: boolean): void {
  useEffect(() => {
    if (drawn) performance.mark("first-picture");
  }, [drawn]);
}

function useKeys(player: Player, help: () => void): void {
  useEffect(() => {
    if (!address.keys) return;
    const faster = (steps: number) => {
      const now = speeds.findIndex((s) => s.value === player.speed.value);
      player.speed.value =
        speeds[Math.min(speeds.length - 1, Math.max(0, now + steps))]?.value ?? player.speed.value;
    };
    const onKey = (event: KeyboardEvent) => {
      if (press(event, player, { help, faster })) event.preventDefault();
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, [player]);
}
