import { useSignalEffect } from "@preact/signals";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Player } from "../../shared/playback/player";
import { Console } from "../console/console";
import { Headline } from "../stage/headline";
import { LogTable } from "../stage/log-table";
import { Stage } from "../stage/stage";
import { isManyRunsOpen, openGroup, openTab, visibleGroups } from "../state/active-tabs";
import { highlightedViolation } from "../state/highlighted-violation";
import { groupLabels, type TabGroup } from "../state/tabs";
import { isViewEnabled, urlParams } from "../state/url-params";
import { spaceTimeWindow, viewOptions } from "../state/view-options";
import { Task } from "../task/task";
import { Branches } from "../timeline/branches";
import { TimeBar } from "../timeline/playback-controls";
import { followPlayhead, viewport } from "../timeline/viewport";
import { lazy } from "../ui/lazy";
import { RunVerdict } from "../verdict/verdict";
import { ViolationBanner } from "../verdict/violation-banner";
import { MainMenu, type MainMenuProps } from "./main-menu";
import { ScenarioPanel } from "./scenario-panel";

const Inspector = lazy(async () => (await import("../inspector/inspector")).Inspector);
const StoreView = lazy(async () => (await import("../inspector/store")).StoreView);
const TimePanel = lazy(async () => (await import("../timeline/time-panel")).TimePanel);
const ManyRuns = lazy(async () => (await import("../many-runs/many-runs")).ManyRuns);

/** Lays out the lab. When it is embedded, it shows only the views that the URL selects. */
export function Workspace({ player, onHelp }: MainMenuProps) {
  useViewOptionsSync(player);
  useSignalEffect(() => followPlayhead(player.frame.value?.time ?? 0));

  const hasTimeline = isViewEnabled("timeline") && !isManyRunsOpen.value;
  return (
    <>
      {isManyRunsOpen.value ? (
        <main class="many-runs">
          <ManyRuns player={player} />
        </main>
      ) : (
        <SingleRun player={player} onHelp={onHelp} />
      )}
      <footer>
        {hasTimeline && <Branches player={player} />}
        {hasTimeline && <TimeBar player={player} />}
        {visibleGroups.length > 1 && <DrawerButtons player={player} />}
      </footer>
    </>
  );
}

function SingleRun({ player, onHelp }: MainMenuProps) {
  const group = openGroup.value;
  const cause = highlightedViolation.value;
  return (
    <main>
      <div class="figures">
        {isViewEnabled("cluster") && <Stage player={player} />}
        {group && <Drawer key={group} group={group} player={player} onHelp={onHelp} />}
        {isViewEnabled("logs") && (!group || urlParams.embed) && <LogTable player={player} />}
      </div>
      <div class="side">
        <Headline player={player} />
        {cause && <ViolationBanner cause={cause} player={player} />}
        {!urlParams.embed && <Task player={player} />}
        {isViewEnabled("console") && <Console player={player} />}
        {isViewEnabled("verdict") && <RunVerdict player={player} />}
      </div>
    </main>
  );
}

const panels = { scenario: ScenarioPanel, members: Inspector, store: StoreView, time: TimePanel };

/** The open panel. It takes the place of the logs, and never covers the cluster, the console or the timeline. */
function Drawer({ group, player, onHelp }: MainMenuProps & { group: TabGroup }) {
  const box = useRef<HTMLElement>(null);
  // On a phone, the panel may open below the visible part of the page.
  useLayoutEffect(() => {
    if (!urlParams.embed) box.current?.scrollIntoView({ block: "nearest" });
  }, []);

  const Panel = panels[group];
  return (
    <section id="drawer" class={`panel drawer ${group}-panel`} aria-label={groupLabels[group][0]} ref={box}>
      <Panel player={player} />
      {!urlParams.embed && <MainMenu player={player} onHelp={onHelp} />}
    </section>
  );
}

/** A button for each panel, which opens or closes it. */
function DrawerButtons({ player }: { player: Player }) {
  const shown = isManyRunsOpen.value ? undefined : openGroup.value;
  const hasManyRuns = !urlParams.embed && !urlParams.hideScenario && !player.live.value;
  return (
    <div class="drawer-buttons">
      {visibleGroups.map((group) => (
        <button
          key={group}
          type="button"
          aria-expanded={shown === group}
          aria-controls="drawer"
          onClick={() => {
            openGroup.value = shown === group ? undefined : group;
            isManyRunsOpen.value = false;
          }}
        >
          <b>{groupLabels[group][0]}</b> <span>{groupLabels[group][1]}</span>
        </button>
      ))}
      {hasManyRuns && (
        <button
          type="button"
          aria-expanded={isManyRunsOpen.value}
          onClick={() => {
            isManyRunsOpen.value = !isManyRunsOpen.value;
          }}
        >
          <b>Many runs</b>
        </button>
      )}
    </div>
  );
}

/**
 * Tells the simulator which member, revision and time range the UI displays, whenever that selection
 * changes. A selected member that does not exist is replaced with the default.
 */
function useViewOptionsSync(player: Player): void {
  const lastSent = useRef("");
  useSignalEffect(() => {
    const frame = player.frame.value;
    if (!frame) return;
    const existing = (id: number) => (frame.members.some((m) => m.id === id) ? id : 0);
    const { revision, ...selected } = viewOptions.value;
    const member = existing(selected.member);
    // Request timeline data up to the end of the visible time range. 0 means up to the latest simulated
    // time.
    const until = viewport.value && viewport.value.until < frame.head ? viewport.value.until : 0;
    // The inspector and the diagram make each seek replay more events, so request them only while they are open.
    const tab = openTab();
    const inspected = existing(selected.inspect) || frame.leader || (frame.members[0]?.id ?? 0);
    const inspect = tab === "state" || tab === "disk" ? inspected : 0;
    const window = tab === "spacetime" || tab === "messages" ? spaceTimeWindow.value : 0;
    const options = { member, revision, inspect, window, until };
    const json = JSON.stringify(options);
    if (json === lastSent.current) return;
    lastSent.current = json;
    void player.setView(options);
  });
}
