import { useSignalEffect } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { presenter, single } from "../../shared/theme";
import { Console } from "../console/console";
import { ScenarioView } from "../console/scenario-editor";
import { Story } from "../inspector/event-log";
import { Inspector } from "../inspector/inspector";
import { StoreView } from "../inspector/store";
import { Caption } from "../stage/caption";
import { Stage, type StageProps } from "../stage/stage";
import { openTab, shownTabs } from "../state/active-tabs";
import { fold, foldable, isFolded } from "../state/collapsed-panels";
import { look, lookAt } from "../state/frame-options";
import { address, shows } from "../state/url-params";
import { consoleMember, pane } from "../state/view-state";
import { TimePanel } from "../timeline/timeline-panel";
import { part } from "../timeline/viewport";
import { useOf, usePaced } from "../ui/frame-hooks";
import { TabPanel } from "../ui/panel";
import { RunVerdict } from "../verdict/verdict";

export interface DeskProps {
  player: Player;
}

/** All panels, or in an embedded page the selected ones. Each subscribes to the parts of the frame that it needs. */
export function Desk({ player }: DeskProps) {
  useLook(player);
  const compared = useOf(player, (f) => f.comparison !== undefined);
  return (
    // An embedded page shows all its parts at once, even if it is narrow.
    <main class={compared ? "desk compared" : "desk"} data-pane={address.embed ? "timeline" : pane.value}>
      {shownTabs("main").length > 0 && <Main player={player} />}
      {shows("timeline") && <TimePanel player={player} />}
      <Side player={player} />
    </main>
  );
}

/** The side panels. In single-pane mode, the event log is below the stage instead. */
function Side({ player }: DeskProps) {
  const story = !address.embed && !single.value;
  const inspector = shownTabs("inspector").length > 0;
  const store = shownTabs("store").length > 0;
  if (!inspector && !store && !shows("console")) return null;
  const folded = foldable.every((panel) => panel === "timeline" || isFolded(panel));
  return (
    <div class={folded ? "side folded" : "side"}>
      {story && <Story player={player} />}
      {inspector && <Inspector player={player} />}
      {store && <Stored player={player} />}
      {shows("console") && (
        <Console player={player} member={consoleMember.value} onMember={setConsoleMember} />
      )}
    </div>
  );
}

function Stored({ player }: DeskProps) {
  const { store, members } = usePaced(player, "store", "members");
  return <StoreView player={player} store={store} members={members} look={look.value} onLook={lookAt} />;
}

function setConsoleMember(id: number): void {
  consoleMember.value = id;
}

/** The panel with the stage and the scenario editor. */
function Main({ player }: DeskProps) {
  // In single-pane mode, the editor replaces the stage, and the event log goes below the stage.
  const picture = (view: StageProps["view"], text?: ComponentChildren) => (
    <>
      {text}
      {!(text && single.value) && <Stage player={player} view={view} onConsole={toConsole} />}
      {!text && !address.embed && single.value && !presenter.value && <Story player={player} />}
    </>
  );
  return (
    <TabPanel
      class="main"
      label="Main view"
      group="main"
      aside={
        <>
          {(presenter.value || address.embed) && shows("verdict") && <RunVerdict player={player} />}
          <Sentence player={player} />
        </>
      }
      top={<Caption player={player} />}
      views={{
        cluster: () => picture("ring"),
        spacetime: () => picture("space-time"),
        scenario: () => picture("ring", <ScenarioView player={player} />),
      }}
    />
  );
}

/** Selects a member in the console and moves the cursor there. */
function toConsole(id: number): void {
  consoleMember.value = id;
  pane.value = "console";
  fold("console", false);
  // The console may become visible only now.
  requestAnimationFrame(() => document.getElementById("command")?.focus());
}

/** Describes the current situation, or why the last command failed. */
function Sentence({ player }: DeskProps) {
  const frame = usePaced(player, "summary", "problem");
  return (
    <div class="says">
      <p class={frame.problem ? "sentence problem" : "sentence"}>{frame.problem?.text ?? frame.summary}</p>
    </div>
  );
}

/** Sends the frame options to the engine whenever they change. Members that do not exist are ignored. */
function useLook(player: Player): void {
  const asked = useRef("");
  useSignalEffect(() => {
    const frame = player.frame.value;
    if (!frame) return;
    const there = (id: number) => (frame.members.some((m) => m.id === id) ? id : 0);
    const { revision, window, ...of } = look.value;
    const member = there(of.member);
    // If the viewport includes the end of the run, the engine sends the tracks as they grow.
    const until = part.value && part.value.until < frame.head ? part.value.until : 0;
    const inspect = (openTab("inspector") ?? "logs") === "logs" ? 0 : there(of.inspect) || leader(frame);
    const wanted = { member, revision, inspect, window, until };
    const words = JSON.stringify(wanted);
    if (words === asked.current) return;
    asked.current = words;
    void player.look(wanted);
  });
}

/** The leader in the highest term, or else the first member. */
function leader(frame: Frame): number {
  const leaders = frame.members.filter((m) => m.role === "leader").sort((a, b) => b.term - a.term);
  return leaders[0]?.id ?? frame.members[0]?.id ?? 0;
}
