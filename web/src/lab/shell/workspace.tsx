import { useSignalEffect } from "@preact/signals";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Player } from "../../shared/playback/player";
import { Console } from "../console/console";
import { Inspector } from "../inspector/inspector";
import { StoreView } from "../inspector/store";
import { Headline } from "../stage/headline";
import { LogTable } from "../stage/log-table";
import { Stage } from "../stage/stage";
import { openGroup, openTab, visibleGroups } from "../state/active-tabs";
import { highlightedViolation } from "../state/highlighted-violation";
import { groupLabels, type TabGroup } from "../state/tabs";
import { isViewEnabled, urlParams } from "../state/url-params";
import { spaceTimeWindow, viewOptions } from "../state/view-options";
import { Task } from "../task/task";
import { Branches } from "../timeline/branches";
import { TimeBar } from "../timeline/playback-controls";
import { TimePanel } from "../timeline/time-panel";
import { followPlayhead, viewport } from "../timeline/viewport";
import { RunVerdict } from "../verdict/verdict";
import { ViolationBanner } from "../verdict/violation-banner";
import { MainMenu, type MainMenuProps } from "./main-menu";
import { ScenarioPanel } from "./scenario-panel";

/** Lays out the lab. When it is embedded, it shows only the views that the URL selects. */
export function Workspace({ player, onHelp }: MainMenuProps) {
  useViewOptionsSync(player);
  useSignalEffect(() => followPlayhead(player.frame.value?.time ?? 0));

  const group = openGroup.value;
  const cause = highlightedViolation.value;
  return (
    <>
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
      <footer>
        {isViewEnabled("timeline") && <Branches player={player} />}
        {isViewEnabled("timeline") && <TimeBar player={player} />}
        {visibleGroups.length > 1 && <DrawerButtons />}
      </footer>
    </>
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
function DrawerButtons() {
  return (
    <div class="drawer-buttons">
      {visibleGroups.map((group) => (
        <button
          key={group}
          type="button"
          aria-expanded={openGroup.value === group}
          aria-controls="drawer"
          onClick={() => {
            openGroup.value = openGroup.value === group ? undefined : group;
          }}
        >
          <b>{groupLabels[group][0]}</b> <span>{groupLabels[group][1]}</span>
        </button>
      ))}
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
