import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Frame } from "../../engine/types";
import { memberPosition, px, type Ring } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { type Size, useSize } from "../../shared/size";
import { spaceTimeWindow, updateViewOptions } from "../state/view-options";
import { Digits } from "../ui/digits";
import {
  type LatestFrame,
  latestFrame,
  useDiagramFrame,
  useFrame,
  useFrameSelector,
  useTextFrame,
} from "../ui/frame-hooks";
import { Spacer } from "../ui/spacer";
import { type Client, clientsOf, layOutClients } from "./client-layout";
import { Clients } from "./clients";
import { type OpenMenu, useContextMenu } from "./context-menu";
import { type Drag, useDrag } from "./drag";
import { Legend } from "./legend";
import { DragLine, LinkStates, Links } from "./links";
import { LogStrip } from "./log-strip";
import { Badges, MemberNode } from "./member";
import { ringMembers } from "./member-status";
import { MembershipLine } from "./membership";
import { InFlightList, PastEventList } from "./message-list";
import { Messages } from "./messages";
import { blockedPairs, partitionSides } from "./partition-geometry";
import { BlockedLinkLine, PartitionBar, PartitionBoundaries } from "./partitions";
import { layOutRing, stageScale } from "./ring-layout";
import { SpaceTimeDiagram } from "./spacetime";
import { layOutSpaceTime, timeWindows } from "./spacetime-layout";
import type { MenuTarget } from "./target-menu";
import { Timers } from "./timers";

/** The props of the main diagram. `view` selects its type, and `onConsole` opens a member's console. */
export interface StageProps {
  player: Player;
  /** Which diagram to show: the current state with the members in a ring, or messages over time. */
  view: "ring" | "space-time";
  onConsole: (member: number) => void;
}

/** The simulator UI's main diagram of the cluster, with its context menus, message lists and legend. */
export function Stage({ player, view, onConsole }: StageProps) {
  const container = useRef<HTMLDivElement>(null);
  const available = useSize(container, { width: 640, height: 470 });
  // On large screens, lay out at a reduced size and then magnify, so that text and icons grow too.
  const scale = stageScale(available.width, available.height);
  const size = { width: available.width / scale, height: available.height / scale };
  const [listed, setListed] = useState(false);
  const [fullLegend, setFullLegend] = useState(false);
  const { target, open, menu } = useContextMenu({ player, container, scale, onConsole });
  const partitionBar = <PartitionBar player={player} />;
  return (
    <div class="stage">
      <div class="stage-area" ref={container}>
        {view === "ring" ? (
          <RingView size={size} scale={scale} player={player} target={target} onOpen={open} />
        ) : (
          <SpaceTimeView size={size} scale={scale} player={player} onOpen={open} />
        )}
        {view === "ring" && partitionBar}
      </div>
      {menu}
      <div class="stage-foot">
        <MembershipLine player={player} onOpen={open} />
        {view === "space-time" && partitionBar}
        {view === "space-time" && <TimeWindowPicker />}
        {!fullLegend && <Legend all={false} />}
        <button type="button" class="small" aria-expanded={listed} onClick={() => setListed(!listed)}>
          <span>
            <InFlightCount player={player} />
            {view === "space-time" && ", and earlier ones"}
          </span>
        </button>
        <button
          type="button"
          class="small"
          aria-expanded={fullLegend}
          onClick={() => setFullLegend(!fullLegend)}
        >
          Full legend
        </button>
      </div>
      {listed && <MessageLists player={player} past={view === "space-time"} onOpen={open} />}
      {fullLegend && <Legend all />}
    </div>
  );
}

/** Shows the number of messages in flight. */
function InFlightCount({ player }: { player: Player }) {
  return (
    <>
      <Digits value={useTextFrame(player, "time").messages.length} /> in flight
    </>
  );
}

/** Accessible lists of the messages in flight and, if `past` is set, of earlier messages and events. */
function MessageLists({ player, past: all, onOpen }: { player: Player; past: boolean; onOpen: OpenMenu }) {
  const frame = useTextFrame(player, "time");
  return (
    <>
      <InFlightList frame={frame} onOpen={onOpen} />
      {all && <PastEventList frame={frame} onOpen={onOpen} onSeek={(time) => void player.seek(time)} />}
    </>
  );
}

/** The props shared by the cluster and space-time views. `size` is in diagram coordinates. */
interface ViewProps {
  size: Size;
  /** The factor from diagram coordinates to CSS pixels. */
  scale: number;
  player: Player;
  onOpen: OpenMenu;
}

/**
 * Lays out and draws the cluster diagram for the player's current frame. `target` is the object whose menu
 * is open.
 */
function RingView({ size, scale, player, target, onOpen }: ViewProps & { target: MenuTarget | null }) {
  const diagram = useRef<HTMLDivElement>(null);
  useFrameSelector(player, urgentStateKey);
  const frame = useDiagramFrame(player, "members", "clients", "blockedLinks", "links");
  const ids = ringMembers(frame.members).map((m) => m.id);
  const layout = useMemo(
    () => layOutRing(ids, size.width, size.height),
    [ids.join(), size.width, size.height],
  );
  const { drag, start } = useDrag(diagram, layout, (between, at) => onOpen({ kind: "link", between }, at));
  return (
    <ClusterDiagram
      frame={frame}
      latest={latestFrame(player)}
      batched={player.playing.value && player.speed.value >= 1}
      ring={layout}
      scale={scale}
      clients={clientsOf(frame)}
      target={target}
      onOpen={onOpen}
      drag={drag}
      onPress={start}
      box={diagram}
    />
  );
}

/**
 * Returns a string that changes with the roles, terms, partitions or client connections. Such changes are
 * rendered at once, bypassing the throttling during playback.
 */
function urgentStateKey({ members, clients, blockedLinks }: Frame): string {
  const states = members.map(
    (m) => `${m.name} ${m.role} ${m.term} ${m.kind} ${m.isolated} ${m.paused} ${m.fatalError}`,
  );
  return [...states, blockedLinks.length, ...clients.map((c) => c.member)].join();
}

/** The maximum number of clients in the space-time diagram. */
const maxClientTracks = 5;

/** Draws the space-time diagram, and has the engine include past messages in frames while it is mounted. */
function SpaceTimeView({ size, scale, player, onOpen }: ViewProps) {
  const span = spaceTimeWindow.value;
  const frame = useFrame(player);
  useEffect(() => {
    updateViewOptions({ window: span });
    return () => updateViewOptions({ window: 0 });
  }, [span]);
  const names = clientsOf(frame)
    .slice(0, maxClientTracks)
    .map((c) => c.name);
  return (
    <SpaceTimeDiagram
      frame={frame}
      layout={layOutSpaceTime(frame, names, span, size.width, size.height)}
      scale={scale}
      onOpen={onOpen}
      onSeek={(time) => void player.seek(time)}
    />
  );
}

/** Selects how much time the space-time diagram shows. */
function TimeWindowPicker() {
  const at = timeWindows.findIndex((w) => w.value === spaceTimeWindow.value);
  const go = (to: number) => {
    spaceTimeWindow.value = timeWindows[to]?.value ?? spaceTimeWindow.value;
  };
  return (
    <span class="zoom">
      <button
        type="button"
        class="small"
        aria-label="Show less"
        disabled={at <= 0}
        onClick={() => go(at - 1)}
      >
        −
      </button>
      <select aria-label="Time window" value={at} onChange={(event) => go(Number(event.currentTarget.value))}>
        {timeWindows.map((w, i) => (
          <option key={w.value} value={i}>
            {w.label}
          </option>
        ))}
      </select>
      <button
        type="button"
        class="small"
        aria-label="Show more"
        disabled={at >= timeWindows.length - 1}
        onClick={() => go(at + 1)}
      >
        +
      </button>
    </span>
  );
}

/** The state and layout that ClusterDiagram draws, and its optional pointer and menu handlers. */
interface ClusterDiagramProps {
  frame: Frame;
  /**
   * The newest simulation state, updated without throttling so that messages and timers move smoothly.
   * Defaults to the `frame` prop.
   */
  latest?: LatestFrame;
  /** Whether to draw all messages as a few unclickable SVG paths, which is cheaper during fast playback. */
  batched?: boolean;
  ring: Ring;
  /** The factor from diagram coordinates to CSS pixels. */
  scale?: number;
  clients: Client[];
  target?: MenuTarget | null;
  onOpen?: OpenMenu;
  drag?: Drag | null;
  onPress?: (event: PointerEvent) => void;
  box?: { current: HTMLDivElement | null };
}

/** The default handler for diagrams without context menus. */
const ignoreOpen: OpenMenu = () => {};

/**
 * Draws the members in a ring, with their links and messages. The drawing depends only on the simulation
 * state, so rewinding reproduces it exactly.
 */
export function ClusterDiagram(props: ClusterDiagramProps) {
  const {
    frame,
    latest = { value: frame },
    batched = false,
    ring: r,
    scale = 1,
    clients,
    target = null,
    onOpen = ignoreOpen,
    drag,
    onPress,
    box,
  } = props;
  const members = frame.members.filter((m) => r.ids.includes(m.id));
  const links = blockedPairs(frame.blockedLinks).filter((l) => r.ids.includes(l.a) && r.ids.includes(l.b));
  const sides = partitionSides(r.ids, links);
  const positions = layOutClients(r, clients);
  return (
    // biome-ignore lint/a11y/useSemanticElements: this group is a diagram, so a form's <fieldset> does not fit.
    <div
      ref={box ?? null}
      class="diagram"
      style={{ width: `${px(r.width * scale)}px`, height: `${px(r.height * scale)}px` }}
      role="group"
      aria-label={`${members.length} members`}
      onPointerDown={onPress}
    >
      <Layer ring={r} scale={scale}>
        <Links ring={r} onOpen={onOpen} />
        {links.map((link) => (
          <BlockedLinkLine key={`${link.a}-${link.b}`} ring={r} link={link} showScissors={sides === null} />
        ))}
        {sides && <PartitionBoundaries ring={r} sides={sides} />}
        <Clients clients={clients} positions={positions} ring={r} onOpen={onOpen} />
        <LinkStates links={frame.links ?? []} ring={r} />
        {members.map((member) => (
          <Badges key={member.id} member={member} ring={r} />
        ))}
        {members.map((member) => (
          <LogStrip
            key={member.id}
            id={member.id}
            log={member.log}
            commit={member.commit}
            durable={member.durable}
            snapshotIndex={member.snapshotIndex}
            ring={r}
          />
        ))}
      </Layer>
      <Layer ring={r} scale={scale}>
        <Messages latest={latest} batched={batched} ring={r} positions={positions} onOpen={onOpen} />
        <Timers members={members} latest={latest} ring={r} />
      </Layer>
      <Layer ring={r} scale={scale}>
        {members.map((member) => (
          <MemberNode
            key={member.id}
            member={member}
            ring={r}
            open={target?.kind === "member" && target.id === member.id}
            onOpen={() => onOpen({ kind: "member", id: member.id }, memberPosition(r, member.id))}
          />
        ))}
        {drag && <DragLine ring={r} drag={drag} />}
      </Layer>
    </div>
  );
}

/**
 * One of the diagram's stacked SVG elements, so that the browser can repaint animated content on its own.
 */
function Layer({ ring: r, scale, children }: { ring: Ring; scale: number; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noSvgWithoutTitle: each member and client in this SVG has its own accessible name.
    <svg
      width={px(r.width * scale)}
      height={px(r.height * scale)}
      viewBox={`0 0 ${px(r.width)} ${px(r.height)}`}
    >
      <Spacer width={r.width} height={r.height} />
      {children}
    </svg>
  );
}
